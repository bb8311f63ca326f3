#!/usr/bin/env bash
# publish-npm.sh DIRECTORY VERSION: publishes the files npm-*.tgz of a release.
# It skips the packages that the registry already has, so it can run again after a failure.
set -euo pipefail

if [ $# != 2 ]; then
  echo "usage: publish-npm.sh DIRECTORY VERSION" >&2
  exit 2
fi

cd "$1"
version=$2

publish() { # FILE
  local name=${1#npm-}
  name=${name%"-$version.tgz"}

  if [ "$(npm view "$name@$version" version 2> /dev/null)" = "$version" ]; then
    echo "$name@$version is already published"
  else
    npm publish "./$1"
  fi
}

# The binaries come first, because npm silently skips an optional dependency that does not exist yet.
shopt -s nullglob
refused=()
for file in npm-kt-kafka-*-*-"$version.tgz"; do
  publish "$file" || refused+=("$file")
done

if [ ${#refused[@]} -gt 0 ]; then
  cat >&2 << END
npm has refused: ${refused[*]}
kt-kafka was not published, because it would install without a binary on those platforms.
Fix the cause that npm gives above, and run this again; it skips what is already published.
"If npm refuses a package" in docs/development.md lists the usual causes.
END
  exit 1
fi

publish "npm-kt-kafka-$version.tgz"

if [ -f "npm-kt-kafka-sql-$version.tgz" ]; then
  publish "npm-kt-kafka-sql-$version.tgz"
fi
