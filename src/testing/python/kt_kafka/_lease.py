"""The `kt broker --shared` process that keeps a broker running, and the environment of all `kt` processes."""

import atexit
import json
import os
import subprocess
from pathlib import Path
from typing import Any

# The first lease on each shared broker, by its bootstrap servers.
_held_until_exit: dict[str, Lease] = {}


class Lease:
    """A broker runs as long as any process has a lease on it."""

    def __init__(self, command: list[str]) -> None:
        """Starts or joins a broker. Raises ChildProcessError with kt's message if that fails."""
        self._is_held = False
        self._owner_pid = os.getpid()
        self._process = subprocess.Popen(
            [*command, "--for-kit"],
            # Kafka runs until this pipe closes, which happens even if this process is killed.
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            # Ctrl-C must not end it before the tests have cleaned up.
            start_new_session=True,
        )

        assert self._process.stdout
        line = self._process.stdout.readline()
        if not line:
            _, reason = self._process.communicate()
            raise ChildProcessError(reason.strip())

        self.started: dict[str, Any] = json.loads(line)
        self._variables = Path(self.started["log"] + ".env").read_text(encoding="utf-8").splitlines()

    def keep_for_run(self) -> None:
        """Keeps the broker running until this process exits, even after `release`."""
        self._is_held = _held_until_exit.setdefault(self.started["bootstrap_servers"], self) is self
        if self._is_held:
            atexit.register(self._end)

    def release(self) -> None:
        if not self._is_held:
            self._end()

    def _end(self) -> None:
        # A forked child must not end its parent's lease.
        if os.getpid() != self._owner_pid:
            return

        # Closing the pipe is not enough, because every forked child has a copy of it.
        with self._process:
            self._process.terminate()

    def variables(self) -> dict[str, str]:
        """Returns what `tool_environment` changes. A variable that it removes is empty."""
        variables = {}
        for line in self._variables:
            name, is_set, value = line.partition("=")
            if is_set or name in os.environ:
                variables[name] = value
        return variables

    def tool_environment(self) -> dict[str, str]:
        """Returns the variables that point kt, and any program that it runs, at this broker."""
        environment = dict(os.environ)
        for line in self._variables:
            name, is_set, value = line.partition("=")
            if is_set:
                environment[name] = value
            else:
                environment.pop(name, None)
        return environment
