"""Collects the licenses of everything that is compiled into kt, on any platform and with SQL.

cargo-about finds those of the crates. It knows neither NOTICE files, nor the C libraries inside crates, nor what the
toolchain links, so their files are added as they are.
"""

import functools
import hashlib
import html
import json
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any

from binaries import PLATFORMS, ROOT, TARGET, TOOLS, install_tools

FILE_NAME = "THIRD-PARTY-LICENSES.txt"
CARGO_ABOUT = "cargo-about@0.9.3"

LICENSE_FILE = re.compile(r"(LICEN[CS]ES?|COPYING|COPYRIGHT|NOTICE)\b")

# Zig supplies the C library for Linux, and has the licenses of the other runtimes, too.
RUNTIMES = {
    "musl (Linux)": "libc/musl/COPYRIGHT",
    "libunwind (Linux)": "libunwind/LICENSE.TXT",
    "libc++ and libc++abi (Linux)": "libcxx/LICENSE.TXT",
    "MinGW-w64 (Windows)": "libc/mingw/COPYING",
}

PREAMBLE = """kt contains the software below. Not every build contains all of it.

Its protocol messages and config definitions are derived from Apache Kafka, Copyright The Apache Software Foundation
(https://www.apache.org/), under the Apache License 2.0.

The crate qj contains simdjson, Copyright The simdjson authors, under the Apache License 2.0.
"""


def install_cargo_about() -> str:
    # Only its comparison of texts needs optimization.
    profile = ["--debug", "--config=profile.dev.debug=false", "--config=profile.dev.package.spdx.opt-level=3"]
    install = ["cargo", "install", "--quiet", "--locked", "--features=cli", f"--root={TOOLS}"]
    subprocess.run([*install, f"--target-dir={TOOLS}/build", *profile, CARGO_ABOUT], check=True)
    return f"{TOOLS}/bin/cargo-about"


def run_cargo_about(config: str, report: Path) -> None:
    program = shutil.which("cargo-about") or install_cargo_about()
    subprocess.run(["cargo", "fetch", "--quiet", "--locked"], cwd=ROOT, check=True)

    (TOOLS / "about.toml").write_text(config)
    options = [f"--config={TOOLS}/about.toml", "--frozen", "--all-features", "--fail", "--format=json"]
    subprocess.run([program, "generate", *options, "--output-file", report], cwd=ROOT, check=True)


def crate_report() -> Any:
    """Returns cargo-about's JSON, which is kept for as long as its inputs are the same."""
    settings = {
        "accepted": tomllib.loads((ROOT / ".ci/deny.toml").read_text())["licenses"]["allow"],
        "targets": [platform.rust for platform in PLATFORMS],
        "ignore-build-dependencies": True,
        "ignore-dev-dependencies": True,
        "max-depth": 1,
    }
    config = "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items())

    inputs = CARGO_ABOUT + config + (ROOT / "Cargo.lock").read_text()
    report = TARGET.resolve() / f"about-{hashlib.sha256(inputs.encode()).hexdigest()[:16]}.json"
    if not report.exists():
        run_cargo_about(config, report)
    return json.loads(report.read_text())


def section(title: str, text: str) -> str:
    return f"{'=' * 100}\n{title}\n\n{text.strip()}\n"


def further_sections(crate: dict[str, Any]) -> list[str]:
    """A crate with `links` compiles C, whose licenses lie anywhere in it. qj has jq's license."""
    directory = Path(crate["manifest_path"]).parent
    paths = directory.rglob("*") if crate["links"] or crate["name"] == "qj" else directory.glob("NOTICE*")

    return [
        section(f"{crate['name']} {crate['version']}: {path.relative_to(directory)}", path.read_text(errors="replace"))
        for path in sorted(paths)
        if path.is_file() and LICENSE_FILE.match(path.name)
    ]


def toolchain_sections() -> list[str]:
    sysroot = subprocess.check_output(["rustc", "--print=sysroot"], text=True).strip()
    page = Path(sysroot, "share/doc/rust/COPYRIGHT-library.html").read_text()
    text = html.unescape(re.sub(r"<[^>]*>", "", page))
    sections = [section("Rust's standard library", re.sub(r"\n\s*\n", "\n\n", text))]

    [zig] = TOOLS.glob("lib/*/site-packages/ziglang/lib")
    return sections + [section(name, (zig / path).read_text()) for name, path in RUNTIMES.items()]


@functools.cache
def files() -> dict[str, bytes]:
    """Returns what every package with a binary must contain, by file name."""
    report = crate_report()
    sections = [PREAMBLE]

    for found in report["licenses"]:
        users = "".join(f"\n  {user['crate']['name']} {user['crate']['version']}" for user in found["used_by"])
        sections.append(section(f"{found['name']}, for:{users}", found["text"]))
    for crate in report["crates"]:
        sections += further_sections(crate["package"])

    text = "\n".join(sections + toolchain_sections())
    return {"LICENSE": (ROOT / "LICENSE").read_bytes(), FILE_NAME: text.encode()}


def write_to(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for name, content in files().items():
        (directory / name).write_bytes(content)


if __name__ == "__main__":
    install_tools()
    write_to(Path(sys.argv[1]))
