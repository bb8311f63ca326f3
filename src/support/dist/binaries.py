"""Compiles kt for each system that has packages. All of it runs on Linux, and none needs Apple's SDK."""

import json
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
TOOLS = (TARGET / "dist-tools").resolve()
OLDEST_MACOS = "13.0"
# Packed relocations (RELR) take a fiftieth of the 3 MB that each start would read.
PACK_RELOCATIONS = "-Clink-arg=--pack-dyn-relocs=relr"
# The frameworks that kt uses, for the time zone and the trusted certificates, and the crates that declare their symbols.
FRAMEWORKS = {"CoreFoundation": "core-foundation-sys", "Security": "security-framework-sys"}


@dataclass(frozen=True)
class Platform:
    """A processor and a system, with the names that others have for them."""

    arch: str
    system: str
    rust: str
    node: str
    wheels: tuple[str, ...]

    @property
    def name(self) -> str:
        return f"{self.arch}-{self.system}"

    @property
    def suffix(self) -> str:
        return ".exe" if self.system == "windows" else ""


def linux(arch: str, node: str) -> Platform:
    # A static binary runs with any C library.
    wheels = (f"manylinux_2_17_{arch}", f"musllinux_1_1_{arch}")
    return Platform(arch, "linux", f"{arch}-unknown-linux-musl", f"linux-{node}", wheels)


def macos(arch: str, node: str, wheel: str) -> Platform:
    wheels = (f"macosx_{OLDEST_MACOS.replace('.', '_')}_{wheel}",)
    return Platform(arch, "macos", f"{arch}-apple-darwin", f"darwin-{node}", wheels)


PLATFORMS = [
    linux("x86_64", "x64"),
    linux("aarch64", "arm64"),
    macos("x86_64", "x64", "x86_64"),
    macos("aarch64", "arm64", "arm64"),
    Platform("x86_64", "windows", "x86_64-pc-windows-gnu", "win32-x64", ("win_amd64",)),
]


@dataclass(frozen=True)
class Build:
    """SQL doubles the size of the binary, so it has packages of its own."""

    platform: Platform
    has_sql: bool

    @property
    def variant(self) -> str:
        return "-sql" if self.has_sql else ""

    @property
    def name(self) -> str:
        return self.platform.name + self.variant


BUILDS = [Build(platform, has_sql) for platform in PLATFORMS for has_sql in (False, True)]


def build_named(name: str) -> Build:
    """A processor alone stands for Linux."""
    for build in BUILDS:
        if build.name in (name, f"{name}-linux"):
            return build
    sys.exit(f"there is no build '{name}'; choose from {', '.join(build.name for build in BUILDS)}")


def add_executable(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    path.chmod(0o755)


def install_tools() -> None:
    """Zig contains a C compiler, and the headers of musl and of macOS's C library."""
    subprocess.run([sys.executable, "-m", "venv", TOOLS], check=True)
    pip = [f"{TOOLS}/bin/python", "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
    subprocess.run([*pip, "ziglang==0.17.1", "cargo-zigbuild==0.25.1", "wheel==0.48.0", "pyyaml==6.0.5"], check=True)


def cargo_variable(platform: Platform, name: str) -> str:
    return f"CARGO_TARGET_{platform.rust.upper().replace('-', '_')}_{name}"


def for_linux(platform: Platform) -> dict[str, str]:
    def zig(name: str, words: str) -> str:
        script = TOOLS / f"bin/{platform.arch}-{name}"
        # Zig does not know the names that Rust's build scripts use for targets.
        text = f"""#!/bin/sh
for a; do shift; case $a in --target=*) ;; *) set -- "$@" "$a" ;; esac; done
exec '{TOOLS}/bin/python' -m ziglang {words} "$@"
"""
        add_executable(script, text.encode())
        return str(script)

    return {
        "HOST_CC": "cc",
        "CC": zig("cc", f"cc -target {platform.arch}-linux-musl -fno-sanitize=undefined"),
        "CXX": zig("c++", f"c++ -target {platform.arch}-linux-musl -fno-sanitize=undefined"),
        # `cpp_runtime` takes its place.
        "CXXSTDLIB": "",
        "AR": zig("ar", "ar"),
        "RANLIB": zig("ranlib", "ranlib"),
        cargo_variable(platform, "LINKER"): "rust-lld",
        # librdkafka also links a shared library, which nobody uses, and lists symbols for it that do not exist.
        "LDFLAGS": "-Wl,--undefined-version",
    }


def cpp_runtime(platform: Platform, compiler: str) -> list[str]:
    """Returns the options that link libc++, for simdjson. Zig compiles it when it first links a program."""
    cache = TOOLS / f"{platform.arch}-cpp-runtime"
    link = [compiler, "-O2", "-fPIC", "-x", "c++", "-", "-o", str(cache / "empty")]
    cache.mkdir(exist_ok=True)
    subprocess.run(link, input=b"int main() {}", env=os.environ | {"ZIG_GLOBAL_CACHE_DIR": str(cache)}, check=True)

    return [f"-Clink-arg={library}" for library in sorted(cache.rglob("libc++*.a"))]


def write_framework_stubs(platform: Platform) -> Path:
    """A linker only needs to know where a framework will be, and the names of its symbols."""
    metadata = ["cargo", "metadata", "--locked", "--format-version=1", f"--filter-platform={platform.rust}"]
    packages = json.loads(subprocess.check_output(metadata, cwd=ROOT))["packages"]
    directories = {package["name"]: Path(package["manifest_path"]).parent for package in packages}
    for framework, crate in FRAMEWORKS.items():
        source = "".join(path.read_text() for path in directories[crate].glob("src/*.rs"))
        symbols = sorted({f"_{name}" for name in re.findall(r"pub (?:fn|static(?: mut)?) (\w+)", source)})
        stub = TOOLS / f"frameworks/{framework}.framework/{framework}.tbd"
        stub.parent.mkdir(parents=True, exist_ok=True)
        stub.write_text(f"""--- !tapi-tbd
tbd-version: 4
targets: [ x86_64-macos, arm64-macos ]
install-name: '/System/Library/Frameworks/{framework}.framework/Versions/A/{framework}'
exports:
  - targets: [ x86_64-macos, arm64-macos ]
    symbols: [ {", ".join(symbols)} ]
...
""")
    return TOOLS / "frameworks"


def for_macos(platform: Platform) -> dict[str, str]:
    # librdkafka includes this header also if it is built without curl.
    header = TOOLS / "include/curl/curl.h"
    header.parent.mkdir(parents=True, exist_ok=True)
    header.touch()
    return {
        f"CFLAGS_{platform.rust.replace('-', '_')}": f"-I{TOOLS}/include",
        "PATH": f"{TOOLS}/bin:{os.environ['PATH']}",
        "MACOSX_DEPLOYMENT_TARGET": OLDEST_MACOS,
        cargo_variable(platform, "RUSTFLAGS"): f"-L framework={write_framework_stubs(platform)}",
    }


def for_windows(platform: Platform) -> dict[str, str]:
    """Cargo and CMake find MinGW by themselves, but simdjson needs the variant that has `std::mutex`."""
    return {
        f"CXX_{platform.rust.replace('-', '_')}": "x86_64-w64-mingw32-g++-posix",
        cargo_variable(platform, "LINKER"): "x86_64-w64-mingw32-gcc-posix",
        # Windows does not have MinGW's C++ library.
        "CXXSTDLIB": "static:-bundle=stdc++",
    }


def compile_binary(build: Build) -> Path:
    """Returns a copy of the binary, because both variants are built in one place."""
    platform, profile = build.platform, os.environ.get("KT_DIST_PROFILE", "shipped")
    for_binary_alone: list[str] = []
    match platform.system:
        case "linux":
            command, variables = "rustc", for_linux(platform)
            for_binary_alone = ["--", PACK_RELOCATIONS, *cpp_runtime(platform, variables["CXX"])]
        case "macos":
            command, variables = "zigbuild", for_macos(platform)
        case _:
            command, variables = "build", for_windows(platform)
    subprocess.run(["rustup", "target", "add", platform.rust], check=True)
    cargo = ["cargo", command, "--locked", "--bin=kt", f"--profile={profile}", f"--target={platform.rust}"]
    features = ["--features=sql"] if build.has_sql else []
    subprocess.run(cargo + features + for_binary_alone, cwd=ROOT, env=os.environ | variables, check=True)
    built = TARGET / platform.rust / ("debug" if profile == "dev" else profile) / f"kt{platform.suffix}"
    copy = TARGET / "binaries" / build.name / built.name
    add_executable(copy, built.read_bytes())
    return copy


if __name__ == "__main__":
    install_tools()
    for chosen in sys.argv[1:]:
        print(compile_binary(build_named(chosen)))
