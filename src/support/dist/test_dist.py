#!/usr/bin/env python3
"""Installs each package from its file into an empty directory, where its `kt` starts a broker and runs a tool. The kits
for tests are installed as their READMEs say, and run the first example there.

`just dist` makes the packages. A test is skipped if its package or the package's installer is missing.
"""

import hashlib
import io
import json
import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import zipfile
from pathlib import Path

from dist import DEBIAN, OUT, ROOT, VERSION

ARCH = platform.machine()
WHEEL_TAGS = f"py3-none-manylinux_2_17_{ARCH}.musllinux_1_1_{ARCH}"
# The installers name the release's address, where nothing is published before these tests have passed.
UNPUBLISHED = os.environ | {"KT_DOWNLOAD_URL": OUT.as_uri()}

# A Java project with the kit and a client.
PROJECT = """
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
  <properties><maven.compiler.release>25</maven.compiler.release></properties>
  <dependencies>
    <dependency><groupId>kt</groupId><artifactId>kt-junit</artifactId><version>VERSION</version></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.12.2</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>3.9.2</version></dependency>
  </dependencies>
  <build><plugins>
    <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
    <plugin>
      <artifactId>maven-surefire-plugin</artifactId><version>3.6.1</version>
      <configuration><argLine>-Duser.home=${user.home}</argLine></configuration>
    </plugin>
  </plugins></build>
</project>
"""


def output(*command, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def need(program):
    if not shutil.which(program):
        raise unittest.SkipTest(f"no {program}")


def package(name):
    if not (OUT / name).exists():
        raise unittest.SkipTest(f"no {name}: `just dist` makes it")
    return OUT / name


def with_local_url(file):
    return file.read_text().replace(os.environ.get("KT_DIST_URL", OUT.as_uri()), OUT.as_uri())


def third_party_licenses(path):
    """Returns the text in a package of any kind."""
    name = "THIRD-PARTY-LICENSES.txt"
    if path.suffix in (".zip", ".whl", ".jar"):
        with zipfile.ZipFile(path) as archive:
            return b"".join(archive.read(member) for member in archive.namelist() if member.endswith(name))

    inner = {".deb": ["dpkg-deb", "--fsys-tarfile", path], ".tar": ["tar", "-xOf", path, "layer.tar"]}
    content = subprocess.check_output(inner[path.suffix]) if path.suffix in inner else path.read_bytes()
    with tarfile.open(fileobj=io.BytesIO(content)) as archive:
        return b"".join(archive.extractfile(member).read() for member in archive if member.name.endswith(name))


class Packages(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory()
        self.addCleanup(place.cleanup)
        self.place = Path(place.name)

    def try_out(self, *kt):
        """Has the binary start a broker and list its topics. `kt` is how to start it."""
        # Nothing may come from this machine's kt.
        topics = output(*kt, "dev", "--topic", "orders", "--", *kt, "topics", "--list", env={"PATH": "/usr/bin:/bin"})
        self.assertEqual(topics, "orders\n")

    def unpack(self, arch):
        output("tar", "-xzf", package(f"kt-{arch}-linux.tar.gz"), "-C", self.place)
        self.assertTrue((self.place / f"kt-{VERSION}/man/kt-topics.1").exists())
        return self.place / f"kt-{VERSION}/kt"

    def test_the_archive_has_a_binary_that_needs_no_other_file(self):
        binary = self.unpack(ARCH)
        self.try_out(binary)
        if os.getuid() == 0 and not binary.read_bytes().startswith(b"#!"):
            (binary.parent / "tmp").mkdir()
            inside = os.environ | {"TMPDIR": "/tmp"}
            output("chroot", binary.parent, "/kt", "dev", "--", "/kt", "topics", "--list", env=inside)

    def test_the_archive_for_arm_runs_in_an_emulator(self):
        need("qemu-aarch64-static")
        self.try_out("qemu-aarch64-static", self.unpack("aarch64"))

    def test_dpkg_installs_the_deb(self):
        need("dpkg")
        deb = package(f"kt-kafka_{VERSION}_{DEBIAN[ARCH]}.deb")
        for directory in ["updates", "info"]:
            (self.place / "var/lib/dpkg" / directory).mkdir(parents=True)
        (self.place / "var/lib/dpkg/status").touch()
        dpkg = ["dpkg", f"--root={self.place}", "--force-not-root"]
        output(*dpkg, "--install", deb)
        self.try_out(self.place / "usr/bin/kt")
        self.assertTrue((self.place / "usr/share/man/man1/kt-topics.1.gz").exists())
        output(*dpkg, "--purge", "kt-kafka")
        self.assertFalse((self.place / "usr/bin/kt").exists())

    def test_pip_installs_the_wheel(self):
        wheel = package(f"kt_kafka-{VERSION}-{WHEEL_TAGS}.whl")
        output(sys.executable, "-m", "venv", self.place)
        output(self.place / "bin/pip", "install", "--no-index", wheel)
        self.try_out(self.place / "bin/kt")
        link = "import kt_kafka, pathlib; print(pathlib.Path(kt_kafka.__file__).with_name('bin') / 'kt')"
        self.try_out(output(self.place / "bin/python", "-c", link).strip())

    def test_npm_installs_the_package(self):
        need("npm")
        output("npm", "install", "--offline", "--prefix", self.place, package(f"kt-kafka-{VERSION}.tgz"))
        self.try_out(shutil.which("node"), self.place / "node_modules/.bin/kt")
        if repository := os.environ.get("GITHUB_REPOSITORY"):
            self.assertIn(f"/{repository}.git", (self.place / "node_modules/kt-kafka/package.json").read_text())

    def test_homebrew_installs_the_formula(self):
        need("brew")
        formula = package("kt.rb")
        # Homebrew installs only from taps, which are directories here.
        taps = Path(output("brew", "--repository").strip()) / "Library/Taps/kt-test"
        self.addCleanup(shutil.rmtree, taps)
        (taps / "homebrew-local/Formula").mkdir(parents=True)
        (taps / "homebrew-local/Formula/kt.rb").write_text(with_local_url(formula))
        output("brew", "install", "kt-test/local/kt")
        self.addCleanup(output, "brew", "uninstall", "kt")
        self.try_out(Path(output("brew", "--prefix").strip()) / "bin/kt")

    def test_the_script_installs_the_binary(self):
        output("sh", package("install.sh"), env=UNPUBLISHED | {"KT_INSTALL_DIR": str(self.place)})
        self.try_out(self.place / "kt")

    def test_each_package_with_sql_answers_a_query(self):
        wheel = package(f"kt_kafka_sql-{VERSION}-{WHEEL_TAGS}.whl")
        npm = package(f"kt-kafka-sql-linux-{DEBIAN[ARCH].replace('amd64', 'x64')}-{VERSION}.tgz")
        output(sys.executable, "-m", "pip", "install", "--no-index", "--target", self.place / "pip", wheel)
        output("npm", "install", "--offline", "--prefix", self.place, npm)
        output("dpkg", "--extract", package(f"kt-kafka-sql_{VERSION}_{DEBIAN[ARCH]}.deb"), self.place)
        output("sh", package("install.sh"), env=UNPUBLISHED | {"KT_INSTALL_DIR": str(self.place), "KT_SQL": "1"})
        for path in ["pip/bin/kt", "node_modules/.bin/kt", "usr/bin/kt", "kt"]:
            kt = self.place / path
            self.assertEqual(output(kt, "dev", "--", kt, "sql", "select 6 * 7 as n", "-o", "jsonl"), '{"n":42}\n')

    def test_the_manifest_for_scoop_fits_its_archive(self):
        manifest = json.loads(package("kt.json").read_text())
        download = manifest["architecture"]["64bit"]
        archive = OUT / download["url"].rsplit("/", 1)[1]
        self.assertEqual(download["hash"], hashlib.sha256(archive.read_bytes()).hexdigest())
        self.assertEqual(zipfile.Path(archive, f"{manifest['extract_dir']}/{manifest['bin']}").read_bytes()[:2], b"MZ")

    def test_every_package_has_the_licenses_of_what_it_contains(self):
        expected = package("THIRD-PARTY-LICENSES.txt").read_bytes()
        for part in ["  tokio 1.", "Magnus Edenhill", "LICENSE.snappy", "zstd/LICENSE", "Mark Adler", "Rich Felker"]:
            self.assertTrue(part.encode() in expected, part)
        for path in OUT.iterdir():
            if path.suffix in (".gz", ".tgz", ".tar", ".zip", ".whl", ".jar", ".deb"):
                self.assertTrue(third_party_licenses(path) == expected, path.name)

    def test_the_checksums_are_right(self):
        checked = output("sha256sum", "--check", package("SHA256SUMS"), cwd=OUT)
        self.assertEqual(len(checked.splitlines()), len(list(OUT.iterdir())) - 1)


class Kits(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory()
        self.addCleanup(place.cleanup)
        self.place = Path(place.name)
        # Nothing may come from this machine's kt.
        self.env = {name: value for name, value in os.environ.items() if name != "KT_BINARY"}

    def run_here(self, *command):
        return output(*command, cwd=self.place, env=self.env)

    def install(self, kit, file):
        """Runs the first command of the kit's README in a project that contains only the package."""
        shutil.copy(package(file), self.place)
        readme = (ROOT / "src/testing" / kit / "README.md").read_text()
        self.run_here("sh", "-euc", readme.split("```sh\n")[1].split("```")[0])

    def add(self, path, content):
        (self.place / path).parent.mkdir(parents=True, exist_ok=True)
        (self.place / path).write_text(content)

    def example(self, path):
        return (ROOT / "src/testing" / path).read_text()

    def test_pytest(self):
        output(sys.executable, "-m", "venv", self.place / "venv")
        self.env["PATH"] = f"{self.place}/venv/bin:{self.env['PATH']}"
        self.install("python", f"kt_kafka-{VERSION}-{WHEEL_TAGS}.whl")
        self.run_here("pip", "install", "kt-kafka[test]")
        self.add("test_orders.py", self.example("python/tests/test_examples.py"))
        self.assertIn("1 passed", self.run_here("pytest", "-k", "orders_arrive"))

    def test_node(self):
        need("npm")
        self.add("package.json", '{ "type": "module" }')
        self.install("node", f"kt-kafka-{VERSION}.tgz")
        self.run_here("npm", "install", "kafkajs")
        self.add("orders.test.js", self.example("node/test/node/examples.test.mjs"))
        self.assertIn("# pass 1\n", self.run_here("node", "--test", "--test-name-pattern=orders arrive"))

    def test_go(self):
        need("go")
        self.run_here("go", "mod", "init", "shop")
        self.install("go", f"kttest-{VERSION}.tgz")
        self.add("orders_test.go", self.example("go/examples/examples_test.go"))
        # With -mod=mod, Go also downloads the client.
        self.assertIn("PASS: TestOrdersArrive", self.run_here("go", "test", "-mod=mod", "-v", "-run=OrdersArrive"))

    def test_junit(self):
        need("mvn")
        # A repository and a home that have never seen kt.
        self.env["MAVEN_OPTS"] = f"-Dmaven.repo.local={self.place}/m2 -Duser.home={self.place}"
        self.install("java", f"kt-junit-{VERSION}.jar")
        self.add("pom.xml", PROJECT.replace("VERSION", VERSION))
        self.add("src/test/java/examples/OrdersTest.java", self.example("java/src/test/java/examples/OrdersTest.java"))
        tests = self.run_here("mvn", "--batch-mode", "test", "-Dtest=OrdersTest#ordersArrive")
        self.assertIn("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0", tests)
        self.assertTrue(list(self.place.glob(".cache/kt-junit/kt-*")))


class Jobs(unittest.TestCase):
    """Runs jobs as GitHub and GitLab would, with `act` and `gitlab-ci-local`."""

    def run_job(self, files, *runner):
        """Runs a job in a repository with these files. Returns its log."""
        need(runner[0])
        with tempfile.TemporaryDirectory() as place:
            for path, content in files.items():
                (Path(place) / path).parent.mkdir(parents=True, exist_ok=True)
                (Path(place) / path).write_text(content)
            git = ["git", "-c", "user.name=kt", "-c", "user.email=kt@example.com"]
            output(*git, "init", cwd=place)
            output(*git, "remote", "add", "origin", "https://example.com/kt/kt.git", cwd=place)
            output(*git, "add", "--all", cwd=place)
            output(*git, "commit", "--message", "test", cwd=place)
            return output(*runner, cwd=place, env=os.environ | {"HOME": place})

    def test_the_github_action_gives_a_job_a_broker(self):
        url = package("install.sh").parent.as_uri()
        sources = ["action.yml", "Cargo.toml", "src/support/dist/install.sh"]
        files = {path: (ROOT / path).read_text() for path in sources}
        files[".github/workflows/test.yml"] = f"""
on: push
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: ./
        with: {{ broker: "--topic orders:3", port: "0", download-url: "{url}" }}
      - run: |
          echo "listed=$(kt topics --list -o jsonl)"
          kt broker --stop --env-file "$KT_ENV_FILE"
"""
        log = self.run_job(files, "act", "push", "--platform", "ubuntu-latest=-self-hosted")
        self.assertIn('listed={"topic":"orders"}', log)

    def test_the_gitlab_template_gives_a_job_a_broker(self):
        files = {"kafka.yml": with_local_url(package("gitlab.yml"))}
        files[".gitlab-ci.yml"] = """
include: [{ local: kafka.yml }]
test:
  extends: .kafka
  variables: { KT_BROKER: "--topic orders:3" }
  script: kt topics --list -o jsonl
"""
        log = self.run_job(files, "gitlab-ci-local", "--shell-executor-no-image", "test")
        self.assertIn('{"topic":"orders"}', log)


if __name__ == "__main__":
    unittest.main()
