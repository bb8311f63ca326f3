#!/usr/bin/env python3
"""Builds the binaries of kt and writes all packages, with their checksums, to target/dist.

dist.py                  builds all ten binaries first, which takes hours
dist.py BUILD[=PATH]...  only these, or takes binaries that exist: x86_64-linux, aarch64-macos-sql, x86_64-windows and so on

KT_DIST_PROFILE=dev builds without optimization, to try the packages.
KT_DIST_URL says where users will download the files from. By default, that is target/dist itself.
"""

import gzip
import hashlib
import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path

import licenses
from binaries import BUILDS, ROOT, TARGET, TOOLS, Build, add_executable, build_named, compile_binary, install_tools
from npm_packages import NpmPackages

OUT = TARGET / "dist"
VERSION = re.search(r'^version = "(.+)"', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[1]
DESCRIPTION = "Apache Kafka's shell scripts in one binary, and a Kafka broker for tests"
# Debian has its own names for processors.
DEBIAN = {"x86_64": "amd64", "aarch64": "arm64"}

# The Python package finds the command that pip has installed with it through this.
FROM_PYTHON = """#!/bin/sh
# Becomes the command that was installed with this package: into an environment, or with `pip install --target`.
for root in ../../../../.. ../..; do
  program=${0%/*}/$root/bin/kt
  [ ! -x "$program" ] || exec "$program" "$@"
done
echo "kt-kafka is incomplete: install it again" >&2
exit 1
"""

# The package for Go serves all processors, because Go has no way to choose between two packages.
CHOOSE = """#!/bin/sh
# Becomes the binary for this machine.
program=$(readlink -f "$0")-$(uname -s)-$(uname -m)
[ ! -x "$program" ] || exec "$program" "$@"
echo "there is no binary for $(uname -s) on $(uname -m) here: set KT_BINARY to the path of kt" >&2
exit 1
"""


def run(*command, **options):
    subprocess.run([str(word) for word in command], check=True, **options)


def python(module, *words):
    """Runs a module of the tools' own environment."""
    run(TOOLS / "bin/python", "-m", module, *words)


def tar_gz(files):
    """Returns an archive of {path: (mode, content)} that is the same whenever it is made."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", format=tarfile.GNU_FORMAT) as tar:
        directories = {str(parent) for path in files for parent in Path(path).parents} - {"."}
        for path in sorted(directories | set(files)):
            entry = tarfile.TarInfo(f"./{path}")
            entry.mode, content = files.get(path, (0o755, b""))
            entry.type = tarfile.REGTYPE if path in files else tarfile.DIRTYPE
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return gzip.compress(archive.getvalue(), mtime=0)


def write_archive(build, binary):
    """The archive is for those who use no package manager."""
    files = {f"kt{build.platform.suffix}": (0o755, binary)}
    for path in [*ROOT.glob("man/*"), *ROOT.glob("completions/*"), ROOT / "README.md"]:
        files[str(path.relative_to(ROOT))] = (0o644, path.read_bytes())
    files |= {name: (0o644, text) for name, text in licenses.files().items()}
    files = {f"kt-{VERSION}/{path}": file for path, file in files.items()}
    name = f"kt{build.variant}-{build.platform.name}"
    if build.platform.system != "windows":
        (OUT / f"{name}.tar.gz").write_bytes(tar_gz(files))
        return
    with zipfile.ZipFile(OUT / f"{name}.zip", "w") as archive:
        for path, (_, content) in sorted(files.items()):
            archive.writestr(zipfile.ZipInfo(path), content, zipfile.ZIP_DEFLATED)


def write_deb(build, binary):
    arch, own = build.platform.arch, f"kt-kafka{build.variant}"
    other = "kt-kafka" if build.has_sql else "kt-kafka-sql"
    files = {"usr/bin/kt": (0o755, binary)}
    for page in ROOT.glob("man/*"):
        files[f"usr/share/man/man1/{page.name}.gz"] = (0o644, gzip.compress(page.read_bytes(), mtime=0))
    for source, path in {
        "completions/kt.bash": "usr/share/bash-completion/completions/kt",
        "completions/_kt": "usr/share/zsh/vendor-completions/_kt",
        "completions/kt.fish": "usr/share/fish/vendor_completions.d/kt.fish",
        "LICENSE": f"usr/share/doc/{own}/copyright",
    }.items():
        files[path] = (0o644, (ROOT / source).read_bytes())
    files[f"usr/share/doc/{own}/{licenses.FILE_NAME}"] = (0o644, licenses.files()[licenses.FILE_NAME])
    control = f"""Package: {own}
Conflicts: {other}
Replaces: {other}
Version: {VERSION}
Architecture: {DEBIAN[arch]}
Maintainer: The maintainers of kt <kt@localhost>
Installed-Size: {sum(len(content) for _, content in files.values()) // 1024}
Section: utils
Priority: optional
Description: {DESCRIPTION}
"""
    package = b"!<arch>\n"
    for name, content in {
        "debian-binary": b"2.0\n",
        "control.tar.gz": tar_gz({"control": (0o644, control.encode())}),
        "data.tar.gz": tar_gz(files),
    }.items():
        package += f"{name:<16}{0:<12}{0:<6}{0:<6}{100644:<8}{len(content):<10}`\n".encode()
        package += content + b"\n" * (len(content) % 2)
    (OUT / f"{own}_{VERSION}_{DEBIAN[arch]}.deb").write_bytes(package)


def copy_sources(directory, to):
    """Copies what git knows of a directory, without what tools have left there."""
    listed = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"]
    names = subprocess.run(listed, cwd=ROOT / directory, check=True, capture_output=True, text=True).stdout
    for name in names.split("\0")[:-1]:
        (to / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / directory / name, to / name, follow_symlinks=False)


def write_wheel(build, binary):
    """The wheel is src/testing/python with the binary as a command, which starts without Python."""
    with tempfile.TemporaryDirectory() as work:
        work = Path(work)
        copy_sources("src/testing/python", work / "source")
        project = work / "source/pyproject.toml"
        project.write_text(project.read_text().replace('name = "kt-kafka"', f'name = "kt-kafka{build.variant}"'))
        python("pip", "wheel", "--quiet", "--no-deps", "--wheel-dir", work, work / "source")
        python("wheel", "unpack", *work.glob("*.whl"), "--dest", work / "unpacked")
        [package] = (work / "unpacked").iterdir()
        add_executable(package / f"{package.name}.data/scripts/kt{build.platform.suffix}", binary)
        if build.platform.system != "windows":
            add_executable(package / "kt_kafka/bin/kt", FROM_PYTHON.encode())
        licenses.write_to(package / f"{package.name}.dist-info/licenses")
        tags = "\n".join(f"Tag: py3-none-{tag}" for tag in build.platform.wheels)
        about = package / f"{package.name}.dist-info/WHEEL"
        text = about.read_text().replace("Root-Is-Purelib: true", "Root-Is-Purelib: false")
        about.write_text(text.replace("Tag: py3-none-any", tags))
        python("wheel", "pack", package, "--dest-dir", OUT)


def add_binaries(directory, binaries):
    for arch, binary in binaries.items():
        add_executable(directory / f"kt-Linux-{arch}", binary)


def write_npm(binaries: dict[Build, bytes]) -> None:
    with tempfile.TemporaryDirectory() as sources:
        copy_sources("src/testing/node", Path(sources))
        NpmPackages(Path(sources), OUT).write(binaries)


def write_go(binaries):
    """The Go module is src/testing/go with the binaries. It is an archive, because Go has no packages as files."""
    with tempfile.TemporaryDirectory() as work:
        work = Path(work)
        copy_sources("src/testing/go", work)
        add_executable(work / "bin/kt", CHOOSE.encode())
        add_binaries(work / "bin", binaries)
        licenses.write_to(work)
        files = [path for path in work.rglob("*") if path.is_file()]
        mode = {path: 0o755 if path.parent.name == "bin" else 0o644 for path in files}
        module = {f"kttest/{path.relative_to(work)}": (mode[path], path.read_bytes()) for path in files}
        (OUT / f"kttest-{VERSION}.tgz").write_bytes(tar_gz(module))


def write_jar(binaries):
    """The jar is src/testing/java with the binaries as resources."""
    with tempfile.TemporaryDirectory() as work:
        work = Path(work)
        copy_sources("src/testing/java", work)
        add_binaries(work / "src/main/resources/bin", binaries)
        licenses.write_to(work / "src/main/resources/META-INF")
        run("mvn", "--batch-mode", "--quiet", "-Dmaven.test.skip", "package", cwd=work)
        name = f"kt-junit-{VERSION}.jar"
        (OUT / name).write_bytes((work / "target" / name).read_bytes())


def checksums():
    return {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in sorted(OUT.iterdir())}


def fill_in(template, variant=""):
    """Writes a file of this directory. @NAME@ stands for a value, or for the checksum of the file NAME."""
    url = os.environ.get("KT_DIST_URL", OUT.as_uri())
    values = {"VERSION": VERSION, "DESCRIPTION": DESCRIPTION, "URL": url, "HOMEPAGE": url.split("/releases/")[0]}
    values |= {"CLASS": "KtSql", "OTHER": "kt"} if variant else {"CLASS": "Kt", "OTHER": "kt-sql"}
    text = (Path(__file__).parent / template).read_text().replace("%VARIANT%", variant)
    for name, value in (values | checksums()).items():
        text = text.replace(f"@{name}@", value)
    (OUT / template.replace(".", f"{variant}.")).write_text(text)


def binary_of(word: str) -> tuple[Build, bytes]:
    name, _, path = word.partition("=")
    build = build_named(name)
    return build, Path(path or compile_binary(build)).read_bytes()


def main(given):
    install_tools()
    binaries = dict(map(binary_of, given or [build.name for build in BUILDS]))
    OUT.mkdir(parents=True, exist_ok=True)
    for old in OUT.iterdir():
        old.unlink()
    for build, binary in binaries.items():
        write_archive(build, binary)
        write_wheel(build, binary)
        if build.platform.system == "linux":
            write_deb(build, binary)
    write_npm(binaries)
    plain = {build: binary for build, binary in binaries.items() if not build.has_sql}
    for write in [write_go, write_jar]:
        write({build.platform.arch: binary for build, binary in plain.items() if build.platform.system == "linux"})
    for build in binaries:
        fill_in("kt.json" if build.platform.system == "windows" else "kt.rb", build.variant)
    for template in ["install.sh", "start-broker.sh", "gitlab.yml"]:
        fill_in(template)
    licenses.write_to(OUT)
    (OUT / "SHA256SUMS").write_text("".join(f"{digest}  {name}\n" for name, digest in checksums().items()))


if __name__ == "__main__":
    main(sys.argv[1:])
