"""A Kafka in every test. `plugin` has the pytest fixtures; `Kafka` works with any test runner."""

import os
import shutil
import subprocess
import uuid
import weakref
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ._lease import Lease

__all__ = ["Kafka", "KafkaError"]

# The workers of a pytest-xdist run share their brokers.
_RUN = os.environ.get("PYTEST_XDIST_TESTRUNUID") or uuid.uuid4().hex

# The plugin resets these after each test.
_with_faults: weakref.WeakSet[Kafka] = weakref.WeakSet()


class KafkaError(Exception):
    """Kafka did not start, or did not do what it was told."""


class Kafka:
    """A running Kafka. It ends with the last process that uses it, and leaves nothing behind.

    The same options give the same broker, also to parallel workers. With `dedicated` or `faults`, it is a new one.

    :param nodes: the number of brokers
    :param tls: listen with TLS
    :param sasl: users that may log in, such as "scram-sha-512:alice:secret". `config` has the first one.
    :param acls: deny what no ACL allows, except to the first user
    :param faults: allow `run`
    :param overrides: settings from server.properties, such as {"auto.create.topics.enable": "false"}
    :param topics: topics to create under exactly these names, with their partition counts: {"orders": 3}
    :param schema_registry: also run a schema registry
    :param dedicated: start a broker that no other test uses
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
        topics: Mapping[str, int] | None = None,
        schema_registry: bool = False,
        dedicated: bool = False,
    ) -> None:
        users = [sasl] if isinstance(sasl, str) else list(sasl)
        words = ["--nodes", str(nodes)]
        words += ["--tls"] if tls else []
        words += ["--acls"] if acls else []
        words += ["--control", "127.0.0.1:0"] if faults else []
        words += [f"--sasl={user}" for user in users]
        words += [f"--override={key}={value}" for key, value in (overrides or {}).items()]
        words += [f"--topic={name}:{count}:{min(nodes, 3)}" for name, count in sorted((topics or {}).items())]
        words += ["--schema-registry=0"] if schema_registry else []

        self.nodes = nodes
        self._words = words
        self._users = users
        self._is_dedicated = dedicated or faults
        # The commands of `kt broker-ctl` that `reset` has to undo, such as "kill".
        self._injected: set[str] = set()
        self._connect()

    def _connect(self) -> None:
        run = uuid.uuid4().hex if self._is_dedicated else _RUN
        try:
            self._lease = Lease([_kt(), "broker", "--port", "0", "-o", "jsonl", "--shared", run, *self._words])
        except ChildProcessError as reason:
            raise KafkaError(f"Kafka did not start: {reason}") from None
        if not self._is_dedicated:
            self._lease.keep_for_run()

        started = self._lease.started
        self._control = started["control"]
        self._log = open(started["log"], encoding="utf-8", errors="replace")
        self._log.seek(0, os.SEEK_END)
        self.bootstrap_servers: str = started["bootstrap_servers"]
        #: A properties file for Java clients and Kafka's tools.
        self.client_config = Path(started["client_config"])
        #: The directory of tls-ca.pem, tls-client.pem and others, if `tls` is set.
        self.tls_dir = Path(started["tls_dir"]) if started["tls_dir"] else None
        #: What confluent-kafka's clients need to connect.
        self.config = self._confluent_config(self._users)
        #: The URL of the schema registry, if `schema_registry` is set.
        self.schema_registry_url: str | None = started["schema_registry"]

        if self._control:
            _with_faults.add(self)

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

    @property
    def env(self) -> dict[str, str]:
        """The variables of `kt dev`, for the code under test: `with mock.patch.dict(os.environ, kafka.env):`."""
        return self._lease.variables()

    def topic(self, name: str, partitions: int = 1) -> str:
        """Creates a topic that no other test has, on up to three nodes. Returns `name` with a random suffix."""
        name = f"{name}-{uuid.uuid4().hex[:8]}"
        replicas = min(self.nodes, 3)
        self.kt("topics", "--create", "--topic", name, f"--partitions={partitions}", f"--replication-factor={replicas}")
        return name

    def kt(self, *words: str, input: str = "") -> str:
        """Runs one of Kafka's tools and returns what it prints: `kafka.kt("consumer-groups", "--list")`."""
        # What follows "--" is the command line of another program.
        end = words.index("--") if "--" in words else len(words)
        return self._output(*words[:end], "--command-config", str(self.client_config), *words[end:], input=input)

    def run(self, command: str) -> str:
        """Breaks, repairs or shows the cluster: `kafka.run("kill 2")`. `kt broker-ctl --help` lists the commands."""
        if not self._control:
            raise KafkaError(f"{command}: needs a Kafka with faults=True, because other tests may use this one")
        return self._output("broker-ctl", command, "--control", self._control)

    def reset(self) -> None:
        """Ends the faults that `run` has injected. With pytest, this happens after each test.

        A clock cannot be set back, so after "step" this starts a new cluster with other addresses.
        """
        if "step" in self._injected:
            self.stop()
            self._connect()
        elif self._injected - {"show", "wait"}:
            self.run("heal")
            self.run("restart")
            self.run("wait in-sync")

        self._injected.clear()

    def new_log(self) -> str:
        """Returns what the brokers have logged since the last call."""
        return "" if self._log.closed else self._log.read()

    def stop(self) -> None:
        """Stops using the Kafka. A dedicated one ends now, and a shared one with the test run."""
        self._log.close()
        self._lease.release()
        _with_faults.discard(self)

    def __enter__(self) -> Kafka:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _output(self, *words: str, input: str = "") -> str:
        if self._control and words[0] == "broker-ctl":
            self._injected.update(words[1].split()[:1])

        done = subprocess.run(
            [_kt(), *words],
            input=input,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            env=self._lease.tool_environment(),
        )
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
