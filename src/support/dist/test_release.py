"""Rehearses release.yml in a copy of the checkout, and then runs the manual's CI jobs with the release that it made.

    python3 src/support/dist/binaries.py    # installs the tools
    target/dist-tools/bin/python src/support/dist/test_release.py

The steps and variables come from the workflow. A local server stands for GitHub, and scripts for `gh` and `docker`.
Other people's actions are skipped. KT_BINARY names a static binary to package. Without it, the packages have a script
that runs the debug build, because compressing that would take minutes. cargo-about is then a script too, because it
takes eight minutes of CPU time. The nightly workflow uses the real binary and the real tool.
"""

import functools
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import threading
import unittest
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree

import yaml
from binaries import ROOT, TARGET, TOOLS, add_executable
from dist import VERSION, copy_sources
from test_dist import output

WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text())
REPOSITORY = "OWNER/REPOSITORY"
TAG = f"v{VERSION}"

# Installing the kits downloads their clients once more.
SKIPPED_STEPS = {"tools"} if "KT_BINARY" in os.environ else {"tools", "kits"}

GH = b"""#!/bin/bash -eu
verb=$2 release=$SITE/$GITHUB_REPOSITORY/releases/download/$3 files=()
shift 3
while [ $# -gt 0 ]; do
  case $1 in
    --pattern) pattern=$2; shift ;;
    --dir) dir=$2; shift ;;
    --repo) shift ;;
    --*) ;;
    *) files+=("$1") ;;
  esac
  shift
done
case $verb in
  view | edit) test -d "$release" ;;
  create) mkdir -p "${release%/*}" && mkdir "$release" && cp "${files[@]}" "$release" ;;
  upload) cp "${files[@]}" "$release" ;;
  download) mkdir -p "$dir" && cp "$release"/$pattern "$dir" ;;
  *) exit 2 ;;
esac
"""
DOCKER = b'#!/bin/sh\necho "$*" >> "$SITE/docker.log"\n'

# It reports the real crates, but no license's text. Its last argument is the file to write.
CARGO_ABOUT = b"""#!/bin/bash -eu
cargo metadata --locked --format-version=1 | jq '.packages | {
  licenses: [{name: "Unknown", text: "", used_by: map({crate: .})}],
  crates: map({package: .})
}' > "${!#}"
"""


class QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, *_):
        """Keeps requests out of the tests' output."""


def expand(text, context):
    """Evaluates `${{ a || b }}`. An unknown name is an error."""

    def value(match):
        values = [context[name.strip()] for name in match[1].split("||")]
        return next(filter(None, values), "")

    return re.sub(r"\$\{\{(.*?)\}\}", value, str(text))


def git(directory, *words):
    return output("git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words, cwd=directory)


def make_repository(directory):
    """Its `origin` is a bare repository beside it."""
    directory.mkdir(exist_ok=True)
    git(directory, "init")
    git(directory, "commit", "--allow-empty", "--no-gpg-sign", "--message=first")

    git(directory, "init", "--bare", f"{directory}.git")
    git(directory, "remote", "add", "origin", f"{directory}.git")
    git(directory, "push", "--set-upstream", "origin", "HEAD")


class Job:
    """Runs steps as GitHub's runner does."""

    def __init__(self, directory, env, context):
        self.directory = directory
        self.context = context
        self.temp = Path(tempfile.mkdtemp(prefix="runner's temp ", dir=env["TMPDIR"]))

        files = {name: str(self.temp / name) for name in ["GITHUB_ENV", "GITHUB_PATH", "GITHUB_OUTPUT"]}
        self.env = env | files | {"RUNNER_TEMP": str(self.temp), "GITHUB_ACTION_PATH": str(ROOT)}

    def run(self, steps):
        try:
            for step in steps:
                if step.get("uses") in ("./", f"{REPOSITORY}@{TAG.split('.')[0]}"):
                    self.run_action(step.get("with", {}))
                elif "run" in step and step.get("id") not in SKIPPED_STEPS:
                    self.run_step(step, self.context)
        finally:
            if "KT_ENV_FILE" in self.env:
                self.run_step({"run": 'kt broker --stop --env-file "$KT_ENV_FILE"'}, self.context)

    def run_action(self, given):
        action = yaml.safe_load((ROOT / "action.yml").read_text())
        assert given.keys() <= action["inputs"].keys(), given

        values = {name: about["default"] for name, about in action["inputs"].items()} | {"port": "0"} | given
        for step in action["runs"]["steps"]:
            self.run_step(step, self.context | {f"inputs.{name}": value for name, value in values.items()})

    def run_step(self, step, context):
        for name in ["GITHUB_ENV", "GITHUB_PATH"]:
            (self.temp / name).write_text("")

        env = self.env | {name: expand(value, context) for name, value in step.get("env", {}).items()}
        script = expand(step["run"], context)
        output("bash", "-eo", "pipefail", "-c", script, cwd=self.directory, env=env, stdin=subprocess.DEVNULL)

        self.env |= dict(line.split("=", 1) for line in (self.temp / "GITHUB_ENV").read_text().splitlines())
        self.env["PATH"] = ":".join([*(self.temp / "GITHUB_PATH").read_text().splitlines(), self.env["PATH"]])


class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.site = cls.place / "site"
        cls.site.mkdir()

        handler = functools.partial(QuietHandler, directory=cls.site)
        server = cls.enterClassContext(ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever).start()
        cls.addClassCleanup(server.shutdown)

        cls.set_variables(f"http://127.0.0.1:{server.server_port}")
        cls.check_out()
        cls.run_job("tag")
        cls.run_job("packages")

    @classmethod
    def set_variables(cls, url):
        github = {"server_url": url, "repository": REPOSITORY, "ref_name": TAG, "actor": "test"}
        cls.context = {f"github.{name}": value for name, value in github.items()}
        cls.context |= {"github.token": "token", "github.action_repository": "", "matrix.project": "kt-kafka"}

        add_executable(cls.place / "bin/gh", GH)
        add_executable(cls.place / "bin/docker", DOCKER)

        outer = ("KT_", "GITHUB_", "CARGO_TARGET_DIR")
        cls.env = {name: value for name, value in os.environ.items() if not name.startswith(outer)}
        cls.env |= {f"GITHUB_{name.upper()}": value for name, value in github.items()}
        cls.env |= {name: expand(value, cls.context) for name, value in WORKFLOW["env"].items()}
        cls.env |= {"PATH": f"{cls.place}/bin:{os.environ['PATH']}", "SITE": str(cls.site), "TMPDIR": str(cls.place)}
        cls.env["no_proxy"] = f"127.0.0.1,{os.environ.get('no_proxy', '')}"

        # The step that installs this toolchain is skipped.
        del cls.env["RUSTUP_TOOLCHAIN"]

    @classmethod
    def check_out(cls):
        cls.checkout = cls.place / "checkout"
        copy_sources(".", cls.checkout)
        make_repository(cls.checkout)

        # Like a downloaded artifact, the file is not executable.
        artifact = cls.checkout / "target/binaries/x86_64-linux/kt"
        artifact.parent.mkdir(parents=True)
        if binary := os.environ.get("KT_BINARY"):
            shutil.copyfile(binary, artifact)
            for report in TARGET.glob("about-*.json"):
                shutil.copy(report, cls.checkout / "target")
        else:
            add_executable(cls.place / "bin/cargo-about", CARGO_ABOUT)
            artifact.write_text(f'#!/bin/sh\nexec {shlex.quote(str(TARGET.resolve() / "debug/kt"))} "$@"\n')

        (cls.checkout / "target/dist-tools").symlink_to(TOOLS)

    @classmethod
    def run_job(cls, name, **variables):
        Job(cls.checkout, cls.env | variables, cls.context).run(WORKFLOW["jobs"][name]["steps"])

    def setUp(self):
        """Makes a user's project of the files in the manual, on a machine without kt."""
        self.project = Path(tempfile.mkdtemp(dir=self.place))
        self.user_env = {"PATH": "/usr/bin:/bin", "HOME": str(self.project), "TMPDIR": str(self.place)}

        page = (ROOT / "docs/pipelines/ci-job.md").read_text()
        page = page.replace("https://github.com", self.context["github.server_url"])
        for name, text in re.findall(r"<!-- file: (\S+) -->\n```\w+\n(.*?)```", page, re.DOTALL):
            add_executable(self.project / name, text.replace("--detach", "--detach --port 0").encode())

    def assert_report_passes(self):
        cases = ElementTree.parse(self.project / "perf.xml").findall(".//testcase")

        self.assertGreaterEqual(len(cases), 2)
        self.assertEqual([child for case in cases for child in case if child.tag in ("failure", "error")], [])
        self.assertEqual(list(self.place.glob("kt-broker-*")), [])

    def test_a_wrong_tag_fails_before_anything_is_built(self):
        self.assertEqual([name for name, job in WORKFLOW["jobs"].items() if "needs" not in job], ["tag"])

        with self.assertRaisesRegex(AssertionError, "the tag is v9.9.9"):
            self.run_job("tag", GITHUB_REF_NAME="v9.9.9")

    def test_the_image_and_the_major_tag_are_pushed(self):
        self.run_job("major-tag")

        self.assertRegex((self.site / "docker.log").read_text(), rf"push \S+/owner/repository:{VERSION}\n")
        self.assertEqual(git(f"{self.checkout}.git", "tag").strip(), TAG.split(".")[0])

    def test_the_later_jobs_find_their_files_also_after_a_second_attempt(self):
        output("src/support/dist/release.sh", "publish-files", cwd=self.checkout, env=self.env)

        make_repository(self.checkout / "tap")
        for name in ["try", "pypi", "homebrew", "homebrew"]:
            self.run_job(name)

        self.assertEqual(len(list(self.checkout.glob("wheels/*.whl"))), 1)
        self.assertIn(self.env["KT_DIST_URL"], git(self.checkout / "tap.git", "show", "HEAD:Formula/kt.rb"))

    def test_the_action_can_install_without_a_broker(self):
        job = Job(self.project, self.user_env, self.context)
        job.run([{"uses": "./", "with": {"start-broker": "false"}}, {"run": "kafka-topics.sh --version"}])

        self.assertNotIn("KT_BOOTSTRAP_SERVER", job.env)

    def test_the_manuals_shell_script(self):
        output("sh", "ci.sh", cwd=self.project, env=self.user_env)
        self.assert_report_passes()

    def test_the_manuals_job_for_github(self):
        [job] = yaml.safe_load((self.project / ".github/workflows/kafka.yml").read_text())["jobs"].values()

        Job(self.project, self.user_env, self.context).run(job["steps"])
        self.assert_report_passes()

    def test_the_manuals_job_for_gitlab(self):
        pipeline = yaml.safe_load((self.project / ".gitlab-ci.yml").read_text())
        templates = yaml.safe_load(output("curl", "-fsS", pipeline["include"][0]["remote"], env=self.user_env))
        job = templates[pipeline["kafka"]["extends"]] | pipeline["kafka"]

        variables = {name: value.replace("$CI_JOB_ID", self.project.name) for name, value in job["variables"].items()}
        env = self.user_env | variables | {"KT_BROKER": "--port 0", "CI_JOB_ID": self.project.name}
        try:
            output("sh", "-ec", "\n".join(job["before_script"] + job["script"]), cwd=self.project, env=env)
        finally:
            output("sh", "-ec", "\n".join(job["after_script"]), cwd=self.project, env=env)

        self.assert_report_passes()


if __name__ == "__main__":
    unittest.main()
