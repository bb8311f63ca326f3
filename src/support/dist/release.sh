#!/usr/bin/env bash
# release.sh STEP: the steps of .github/workflows/release.yml. test_release.py rehearses them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

target=${CARGO_TARGET_DIR:-target}
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -1)

fail() {
  echo "release.sh: $*" >&2
  exit 1
}

check_tag() {
  [ "$GITHUB_REF_NAME" = "v$version" ] || fail "the tag is $GITHUB_REF_NAME, but Cargo.toml has version $version"

  local file
  for file in src/testing/{python/pyproject.toml,node/package.json,java/pom.xml}; do
    grep -qF -e "version = \"$version\"" -e "\"version\": \"$version\"" -e "<version>$version</version>" "$file" ||
      fail "$file does not have version $version"
  done
}

package() { # BUILD[=PATH]...
  python3 src/support/dist/dist.py "$@"
  src/support/image/build "$target/binaries/x86_64-linux/kt" "$target/dist/kt-image.tar"
  (cd "$target/dist" && sha256sum kt-image.tar >> SHA256SUMS)
}

package_artifacts() {
  local binary builds=()
  for binary in "$target"/binaries/*/*; do
    # GitHub's artifacts lose their permissions.
    chmod +x "$binary"
    builds+=("$(basename "${binary%/*}")=$binary")
  done

  package "${builds[@]}"
}

test_image() {
  docker load --input "$target/dist/kt-image.tar"
  docker run --rm kt:latest kt dev --topic orders -- kt topics --describe --topic orders
}

# Can be repeated, so that a job that has failed later can run again.
publish_files() {
  if gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1; then
    gh release upload "$GITHUB_REF_NAME" --clobber "$target"/dist/*
    gh release edit "$GITHUB_REF_NAME" --draft=false
  else
    gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes "$target"/dist/*
  fi
}

push_image() {
  # An image's name must be in lower case.
  local tag image=$IMAGE_REGISTRY/${GITHUB_REPOSITORY,,}

  docker login "$IMAGE_REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
  for tag in "$version" latest; do
    docker tag kt:latest "$image:$tag"
    docker push "$image:$tag"
  done
}

# Users of the action follow the major version.
move_major_tag() {
  git push --force origin "HEAD:refs/tags/${GITHUB_REF_NAME%%.*}"
}

update_tap() { # CHECKOUT
  cd "$1"
  gh release download "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --pattern '*.rb' --dir Formula --clobber

  git add Formula
  git diff --cached --quiet ||
    git -c user.name="$GITHUB_ACTOR" -c user.email="$GITHUB_ACTOR@users.noreply.github.com" commit --message "kt $version"
  git push
}

case ${1:-} in
  check-tag) check_tag ;;
  package) package "${@:2}" ;;
  package-artifacts) package_artifacts ;;
  test-image) test_image ;;
  publish-files) publish_files ;;
  push-image) push_image ;;
  move-major-tag) move_major_tag ;;
  update-tap) update_tap "$2" ;;
  *) fail "there is no step '${1:-}'" ;;
esac
