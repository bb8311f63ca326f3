"""A Kafka in every test. `plugin` has the pytest fixtures; `Kafka` works with any test runner."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import uuid
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

__all__ = ["Kafka", "KafkaError"]

# The workers of a pytest-xdist run share their brokers.
_RUN = os.environ.get("PYTEST_XDIST_TESTRUNUID") or uuid.uuid4().hex


class KafkaError(Exception):
    """Kafka did not start, or did not do what it was told."""


class Kafka:
    """A running Kafka. It ends with the last process that uses it, and leaves nothing behind.

    The same options give the same broker, also to parallel workers. Only with `faults` is it always a new one.

    :param nodes: the number of brokers
    :param tls: listen with TLS
    :param sasl: users that may log in, such as "scram-sha-512:alice:secret". `config` has the first one.
    :param acls: deny what no ACL allows, except to the first user
    :param faults: allow `run`
    :param overrides: settings from server.properties, such as {"auto.create.topics.enable": "false"}
    """

    def __init__(
        self,
        *,
        nodes: int = 1,
        tls: bool = False,
        sasl: str | Iterable[str] = (),
        acls: bool = False,
        faults: bool = False,
        overrides: Mapping[str, object] | None = None,
    ) -> None:
        users = [sasl] if isinstance(sasl, str) else list(sasl)
        words = ["--shared", uuid.uuid4().hex if faults else _RUN, "--nodes", str(nodes)]
        words += ["--tls"] if tls else []
        words += ["--acls"] if acls else []
        words += ["--control", "127.0.0.1:0"] if faults else []
        words += [f"--sasl={user}" for user in users]
        words += [f"--override={key}={value}" for key, value in (overrides or {}).items()]
        self._process = subprocess.Popen(
            [_kt(), "broker", "--port", "0", "-o", "jsonl", *words],
            # Kafka runs until this pipe closes, which happens even if this process is killed.
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            # Ctrl-C must not end it before the tests have cleaned up.
            start_new_session=True,
        )
        line = self._process.stdout.readline()
        if not line:
            _, reason = self._process.communicate()
            raise KafkaError(f"Kafka did not start: {reason.strip()}")
        started = json.loads(line)
        self._control = started["control"]
        self._log = open(started["log"], encoding="utf-8", errors="replace")
        self._log.seek(0, os.SEEK_END)
        self.nodes = nodes
        self.bootstrap_servers: str = started["bootstrap_servers"]
        #: A properties file for Java clients and Kafka's tools.
        self.client_config = Path(started["client_config"])
        #: The directory of tls-ca.pem, tls-client.pem and others, if `tls` is set.
        self.tls_dir = Path(started["tls_dir"]) if tls else None
        #: What confluent-kafka's clients need to connect.
        self.config = self._confluent_config(users)

    def _confluent_config(self, users: list[str]) -> dict[str, Any]:
        config = {"bootstrap.servers": self.bootstrap_servers}
        if self.tls_dir or users:
            config["security.protocol"] = ("SASL_" if users else "") + ("SSL" if self.tls_dir else "PLAINTEXT")
        if self.tls_dir:
            config["ssl.ca.location"] = str(self.tls_dir / "tls-ca.pem")
        if users:
            mechanism, user, password = users[0].split(":", 2)
            config |= {"sasl.mechanism": mechanism.upper(), "sasl.username": user, "sasl.password": password}
        return config

    def topic(self, name: str, partitions: int = 1) -> str:
        """Creates a topic that no other test has, on up to three nodes. Returns `name` with a random suffix."""
        name = f"{name}-{uuid.uuid4().hex[:8]}"
        replicas = min(self.nodes, 3)
        self.kt("topics", "--create", "--topic", name, f"--partitions={partitions}", f"--replication-factor={replicas}")
        return name

    def kt(self, *words: str) -> str:
        """Runs one of Kafka's tools and returns what it prints: `kafka.kt("consumer-groups", "--list")`."""
        return _output(*words, "--command-config", str(self.client_config))

    def run(self, command: str) -> str:
        """Breaks, repairs or shows the cluster: `kafka.run("kill 2")`. `kt broker-ctl --help` lists the commands."""
        if not self._control:
            raise KafkaError(f"{command}: needs a Kafka with faults=True, because other tests may use this one")
        return _output("broker-ctl", command, "--control", self._control)

    def new_log(self) -> str:
        """Returns what the brokers have logged since the last call."""
        return "" if self._log.closed else self._log.read()

    def stop(self) -> None:
        """Stops using the Kafka, which ends if nobody else uses it."""
        self._log.close()
        self._process.communicate()

    def __enter__(self) -> Kafka:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def _output(*words: str) -> str:
    done = subprocess.run([_kt(), *words], capture_output=True, encoding="utf-8")
    if done.returncode:
        raise KafkaError(f"kt {' '.join(words)}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def _kt() -> str:
    own = Path(__file__).with_name("bin") / "kt"
    if os.name == "nt":
        installed = [own.parent / up / "kt.exe" for up in ("../../../../Scripts", "../../../Scripts", "../../bin")]
        own = next(filter(Path.exists, installed), own)
    found = os.environ.get("KT_BINARY") or (str(own) if own.exists() else shutil.which("kt"))
    if not found:
        raise KafkaError("kt is missing: put it on the PATH, or set KT_BINARY to its path")
    return found
