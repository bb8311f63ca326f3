"""Writes the npm packages: small ones for a registry, and standalone ones that are installed from a single file."""

import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import licenses
from binaries import Build, add_executable

HERE = Path(__file__).parent
LIBRARY = "kt-kafka"

Manifest = dict[str, Any]
Binaries = dict[Build, bytes]


def package_name(build: Build) -> str:
    return f"{LIBRARY}{build.variant}-{build.platform.node}"


def platform_fields(build: Build) -> Manifest:
    """npm skips an optional dependency whose `os` or `cpu` is not that of the machine."""
    system, cpu = build.platform.node.split("-")
    return {"os": [system], "cpu": [cpu]}


def repository_field() -> Manifest:
    """npm publishes from a workflow only if the package names the workflow's repository."""
    repository = os.environ.get("GITHUB_REPOSITORY")
    if not repository:
        return {}

    url = f"git+{os.environ['GITHUB_SERVER_URL']}/{repository}.git"
    return {"repository": {"type": "git", "url": url, "directory": "src/testing/node"}}


class NpmPackages:
    """Packs `sources`, a copy of src/testing/node, and binaries into the directory `out`."""

    def __init__(self, sources: Path, out: Path) -> None:
        self.sources = sources
        self.out = out
        self.manifest: Manifest = json.loads((sources / "package.json").read_text())
        self.version: str = self.manifest["version"]

    def write(self, binaries: Binaries) -> None:
        standard = {build: binary for build, binary in binaries.items() if not build.has_sql}
        with_sql = {build: binary for build, binary in binaries.items() if build.has_sql}

        self.write_standalone(standard, with_sql)
        self.write_for_registry(standard, with_sql)

    def write_standalone(self, standard: Binaries, with_sql: Binaries) -> None:
        """Each of these files installs as `kt-kafka`, so imports are the same with and without SQL."""
        self.pack_library(LIBRARY, {}, standard)

        for build, binary in with_sql.items():
            self.pack_library(package_name(build), platform_fields(build), {build: binary})

    def write_for_registry(self, standard: Binaries, with_sql: Binaries) -> None:
        """Each binary is a package, so that npm downloads only that of the machine."""
        self.pack_library(f"npm-{LIBRARY}", self.optional_dependencies(standard), {})

        for build, binary in standard.items():
            self.pack_addition(package_name(build), platform_fields(build), {build: binary})

        # npm installs a peer beside the package, where the project can import it.
        peer = {"peerDependencies": {LIBRARY: self.version}}
        for build, binary in with_sql.items():
            self.pack_addition(package_name(build), platform_fields(build) | peer, {build: binary})

        if with_sql:
            self.pack_addition(f"{LIBRARY}-sql", self.optional_dependencies(with_sql) | peer, {})

    def optional_dependencies(self, binaries: Binaries) -> Manifest:
        return {"optionalDependencies": {package_name(build): self.version for build in binaries}}

    def pack_library(self, file_stem: str, fields: Manifest, binaries: Binaries) -> None:
        """Packs the test library with the command `kt`."""
        command = {"bin": {"kt": "bin/kt.mjs"}, "files": [*self.manifest["files"], "bin", licenses.FILE_NAME]}

        with tempfile.TemporaryDirectory() as directory:
            work = Path(directory)
            shutil.copytree(self.sources, work, dirs_exist_ok=True)
            add_executable(work / "bin/kt.mjs", (HERE / "kt.mjs").read_bytes())
            shutil.copy(HERE / "locate.cjs", work / "bin")

            self.pack(work, file_stem, self.manifest | command | fields, binaries)

    def pack_addition(self, name: str, fields: Manifest, binaries: Binaries) -> None:
        """Packs a package without code, which only supplies the library with a binary."""
        manifest = {
            "name": name,
            "version": self.version,
            "description": f"Provides a kt binary for the package {LIBRARY}",
            "license": self.manifest["license"],
            # Yarn would otherwise keep the binary in an archive, where it cannot run.
            "preferUnplugged": True,
        }

        with tempfile.TemporaryDirectory() as directory:
            self.pack(Path(directory), f"npm-{name}", manifest | fields, binaries)

    def pack(self, work: Path, file_stem: str, manifest: Manifest, binaries: Binaries) -> None:
        (work / "package.json").write_text(json.dumps(manifest | repository_field(), indent=2))
        licenses.write_to(work)
        for build, binary in binaries.items():
            add_executable(work / f"bin/kt-{build.platform.node}{build.platform.suffix}", binary)

        subprocess.run(["npm", "pack", "--loglevel=error"], cwd=work, check=True, stdout=subprocess.DEVNULL)

        [tarball] = work.glob("*.tgz")
        shutil.move(tarball, self.out / f"{file_stem}-{self.version}.tgz")
