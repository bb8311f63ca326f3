#!/bin/sh
# Installs kt on Linux, on macOS or in Git Bash: curl -fsSL @URL@/install.sh | sh
#   KT_INSTALL_DIR  the directory for the binary (default: /usr/local/bin as root, else ~/.local/bin)
#   KT_DOWNLOAD_URL where the release's files are
#   KT_SQL          if set, the binary with SQL
set -eu

url=${KT_DOWNLOAD_URL:-@URL@}
if [ "$(id -u)" = 0 ]; then dir=/usr/local/bin; else dir=$HOME/.local/bin; fi
dir=${KT_INSTALL_DIR:-$dir}
arch=$(uname -m | sed s/arm64/aarch64/)
format=tar.gz program=kt
case $(uname -s) in
  Linux) system=linux sum=sha256sum ;;
  Darwin) system=macos sum='shasum -a 256' ;;
  MINGW* | MSYS* | CYGWIN*) system=windows sum=sha256sum arch=x86_64 format=zip program=kt.exe ;;
  *) echo "install.sh: there is no kt for $(uname -s), only for Linux, macOS and Windows" >&2; exit 1 ;;
esac
file=kt${KT_SQL:+-sql}-$arch-$system.$format
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

download() {
  if [ "${url#file://}" != "$url" ] && [ -f "${url#file://}/$1" ]; then
    cp "${url#file://}/$1" "$work/$1"
  elif command -v curl > /dev/null; then
    curl -fsSL "$url/$1" -o "$work/$1"
  else
    wget -qO "$work/$1" "$url/$1"
  fi
}

download "$file"
download SHA256SUMS
(cd "$work" && grep " $file\$" SHA256SUMS | $sum -c - > /dev/null) || { echo "install.sh: $url/$file is damaged" >&2; exit 1; }
mkdir -p "$dir"
if [ "$format" = zip ]; then
  unzip -q "$work/$file" -d "$work"
  chmod 755 "$work"/kt-*/"$program"
else
  tar -xzf "$work/$file" -C "$work"
fi
# A running kt keeps its file, because the new one has another inode.
mv -f "$work"/kt-*/"$program" "$dir/$program"
echo "Installed $("$dir/$program" version | head -1) as $dir/$program"
