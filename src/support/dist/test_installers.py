#!/usr/bin/env python3
"""Tests the npm packages and the action's steps for Windows, without `just dist` and without the network.

The packaged binaries are scripts that run KT_BINARY, or else target/debug/kt.
"""

import base64
import hashlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock

import dist
from binaries import BUILDS, ROOT, TARGET, Build, add_executable, build_named
from dist import VERSION
from npm_packages import NpmPackages
from test_dist import need, output

KT = Path(os.environ.get("KT_BINARY", TARGET / "debug/kt")).resolve()

USE_LIBRARY = """
require("kt-kafka").startKafka({ faults: true }).then(async (kafka) => {
  process.stdout.write(await kafka.kt("which-build"));
  await kafka.stop();
});
"""


def setUpModule() -> None:
    # test_dist.py checks the real ones, which need downloads.
    unittest.enterModuleContext(mock.patch("licenses.files", return_value={"LICENSE": b"a license"}))


def binary_of(build: Build) -> bytes:
    """Returns a kt with one more command, which says what it was packaged as."""
    return f"""#!/bin/sh
[ "$1" != which-build ] || exec echo {build.platform.node}{build.variant}
exec {shlex.quote(str(KT))} "$@"
""".encode()


class Registry(ThreadingHTTPServer):
    """An npm registry that keeps one version of each package."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), RegistryRequest)
        self.files: dict[str, bytes] = {}
        self.published: list[str] = []
        self.downloaded: set[str] = set()
        self.refused: set[str] = set()


class RegistryRequest(BaseHTTPRequestHandler):
    server: Registry

    def do_PUT(self) -> None:
        package = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if package["name"] in self.server.refused:
            self.respond(403, b"{}")
            return

        for name, attachment in package.pop("_attachments").items():
            self.server.files[f"{self.path}/-/{name}"] = base64.b64decode(attachment["data"])

        self.server.files[self.path] = json.dumps(package).encode()
        self.server.published.append(package["name"])
        self.respond(201, b"{}")

    def do_GET(self) -> None:
        if self.path.endswith(".tgz"):
            self.server.downloaded.add(self.path.split("/")[1])

        if self.path in self.server.files:
            self.respond(200, self.server.files[self.path])
        else:
            self.respond(404, b"{}")

    def respond(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Keeps requests out of the tests' output."""


class Npm(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        need("npm")
        cls.out = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

        cls.registry = cls.enterClassContext(Registry())
        threading.Thread(target=cls.registry.serve_forever).start()
        cls.addClassCleanup(cls.registry.shutdown)

        # Neither the developer's registry and account nor KT_BINARY may apply.
        address = f"//127.0.0.1:{cls.registry.server_port}/"
        settings = [f"{address}:_authToken=test", "noproxy=127.0.0.1", "audit=false", "update-notifier=false"]
        (cls.out / ".npmrc").write_text("\n".join(settings))
        env = {"PATH": os.environ["PATH"], "HOME": str(cls.out), "npm_config_registry": f"http:{address}"}

        cls.platform = output("node", "--print", "`${process.platform}-${process.arch}`").strip()
        builds = [build for build in BUILDS if build.platform.node in (cls.platform, "win32-x64")]

        # Git lists the sources, and may need the developer's configuration for that.
        dist.copy_sources("src/testing/node", cls.out / "sources")
        cls.enterClassContext(mock.patch.dict(os.environ, env, clear=True))
        NpmPackages(cls.out / "sources", cls.out).write({build: binary_of(build) for build in builds})
        cls.publish()

    @classmethod
    def publish(cls) -> None:
        output(ROOT / "src/support/dist/publish-npm.sh", cls.out, VERSION)

    def setUp(self) -> None:
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.registry.downloaded.clear()

    def install(self, *words: str | Path) -> None:
        output("npm", "install", "--prefix", self.project, "--cache", self.project / "cache", *words)

    def assert_command_and_library_run(self, build: str) -> None:
        self.assertEqual(output(self.project / "node_modules/.bin/kt", "which-build"), f"{build}\n")
        self.assertEqual(output("node", "--eval", USE_LIBRARY, cwd=self.project), f"{build}\n")

    def test_only_the_binary_of_this_platform_is_downloaded(self) -> None:
        self.install("kt-kafka")

        self.assertEqual(self.registry.downloaded, {"kt-kafka", f"kt-kafka-{self.platform}"})
        self.assertEqual(len(list(self.project.glob("node_modules/*/bin/kt-*"))), 1)
        self.assert_command_and_library_run(self.platform)

    def test_windows_gets_its_own_binaries(self) -> None:
        self.install("kt-kafka-sql", "--os=win32", "--cpu=x64")

        binaries = [path.name for path in self.project.glob("node_modules/*/bin/kt-*")]
        self.assertEqual(binaries, ["kt-win32-x64.exe"] * 2)

    def test_the_sql_package_brings_the_library(self) -> None:
        self.install("kt-kafka-sql")
        self.assert_command_and_library_run(f"{self.platform}-sql")

    def test_the_sql_package_of_one_platform_brings_the_library(self) -> None:
        self.install(f"kt-kafka-sql-{self.platform}")
        self.assert_command_and_library_run(f"{self.platform}-sql")

    def test_a_global_installation_finds_the_binary_with_sql(self) -> None:
        self.install("--global", "kt-kafka", "kt-kafka-sql")
        self.assertEqual(output(self.project / "bin/kt", "which-build"), f"{self.platform}-sql\n")

    def test_a_refused_platform_holds_back_only_the_main_packages(self) -> None:
        refused = f"kt-kafka-{self.platform}"
        self.enterContext(mock.patch.multiple(self.registry, files={}, published=[], refused={refused}))

        with self.assertRaisesRegex(AssertionError, f"npm has refused: npm-{refused}"):
            self.publish()

        self.assertIn("kt-kafka-win32-x64", self.registry.published)
        self.assertNotIn("kt-kafka", self.registry.published)

    def test_the_command_names_a_missing_package(self) -> None:
        self.install("kt-kafka", "--omit=optional")

        with self.assertRaisesRegex(AssertionError, f"exit code 1\n.*kt-kafka-{self.platform}"):
            output(self.project / "node_modules/.bin/kt", "version")

    def test_standalone_files_need_no_registry_and_replace_each_other(self) -> None:
        self.install("--offline", self.out / f"kt-kafka-{VERSION}.tgz")
        self.assert_command_and_library_run(self.platform)

        self.install("--offline", self.out / f"kt-kafka-sql-{self.platform}-{VERSION}.tgz")
        self.assert_command_and_library_run(f"{self.platform}-sql")

    def test_the_sql_file_of_another_platform_is_refused(self) -> None:
        with self.assertRaisesRegex(AssertionError, "EBADPLATFORM"):
            self.install("--offline", self.out / f"kt-kafka-sql-win32-x64-{VERSION}.tgz")

    def test_each_package_is_published_once_and_binaries_first(self) -> None:
        self.publish()
        self.assertEqual(self.registry.published[4:], ["kt-kafka", "kt-kafka-sql"])


class ActionOnWindows(unittest.TestCase):
    """Imitates Git Bash: its `uname` and `cygpath`, paths with a drive letter, and a Cargo.toml with CRLF."""

    def setUp(self) -> None:
        need("unzip")
        self.drive = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.end_job)

        release = self.drive / f"download/v{VERSION}"
        release.mkdir(parents=True)
        build = build_named("x86_64-windows")
        with mock.patch.object(dist, "OUT", release):
            dist.write_archive(build, binary_of(build))

        [self.archive] = release.iterdir()
        digest = hashlib.sha256(self.archive.read_bytes()).hexdigest()
        (release / "SHA256SUMS").write_text(f"{digest}  {self.archive.name}\n")

        shutil.copytree(ROOT / "src/support/dist", self.drive / "action/src/support/dist")
        (self.drive / "action/Cargo.toml").write_text((ROOT / "Cargo.toml").read_text(), newline="\r\n")

        programs = {
            "uname": 'if [ "$1" = -s ]; then echo MINGW64_NT-10.0-26100; else echo x86_64; fi',
            "cygpath": r"""printf '%s\n' "$HOME${2#D:}" | tr '\\' /""",
            # Git Bash finds kt.exe by the name kt.
            "kt": 'exec kt.exe "$@"',
        }
        for name, script in programs.items():
            add_executable(self.drive / "bin" / name, f"#!/bin/sh\n{script}\n".encode())

    def end_job(self) -> None:
        for file in self.drive.glob("**/kt-broker.pid"):
            os.kill(int(file.read_text()), signal.SIGKILL)

    def run_action(self) -> None:
        script = (ROOT / "action.yml").read_text().split("run: |\n")[1]
        env = {
            "PATH": f"{self.drive}/bin:{os.environ['PATH']}",
            "HOME": str(self.drive),
            "TMPDIR": str(self.drive),
            "BROKER": "--topic orders",
            "PORT": "0",
            "RELEASES": f"file://{self.drive}",
            "RUNNER_OS": "Windows",
            "RUNNER_TEMP": r"D:\my temp",
            "GITHUB_ACTION_PATH": r"D:\action",
            "GITHUB_PATH": "path",
            "GITHUB_OUTPUT": "output",
            "GITHUB_ENV": "env",
        }
        output("bash", "-eo", "pipefail", "-c", script, cwd=self.drive, env=env, stdin=subprocess.DEVNULL)

    def test_the_job_gets_a_broker_and_a_windows_path(self) -> None:
        self.run_action()

        servers = (self.drive / "output").read_text().strip().removeprefix("bootstrap-servers=")
        topics = output(KT, "topics", "--list", "--bootstrap-server", servers, env={"HOME": str(self.drive)})
        self.assertEqual(topics, "orders\n")
        self.assertEqual((self.drive / "path").read_text(), "D:\\my temp\\kt\n")

    def test_a_damaged_archive_is_refused(self) -> None:
        self.archive.write_bytes(self.archive.read_bytes() + b"x")

        with self.assertRaisesRegex(AssertionError, r"windows\.zip is damaged"):
            self.run_action()


if __name__ == "__main__":
    unittest.main()
