"""The pytest fixture `kafka`, fixtures with other options, and the broker's log in the report of a failed test."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from . import Kafka, _with_faults

_running: set[Kafka] = set()


def kafka_fixture(**options: Any) -> Any:
    """Returns a fixture for a Kafka with these options of `Kafka`: `secure_kafka = kafka_fixture(tls=True)`.

    It lasts for the session. With `dedicated` or `faults`, each test gets its own.
    """

    @pytest.fixture(scope="function" if options.get("faults") or options.get("dedicated") else "session")
    def fixture() -> Iterator[Kafka]:
        """A running Kafka, see kt_kafka.Kafka."""
        with Kafka(**options) as started:
            _running.add(started)
            yield started
            _running.remove(started)

    return fixture


kafka = kafka_fixture()


@pytest.fixture(autouse=True)
def _kt_reset_faults() -> Iterator[None]:
    """Ends a test's faults on clusters that outlive it, such as those of a module's fixture."""
    # Faults that a fixture of a wider scope has injected are no reason for a reset.
    for started in list(_with_faults):
        started._injected.clear()

    yield

    for started in list(_with_faults):
        started.reset()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    for started in _running:
        started.new_log()


# pluggy before 1.1, as in Debian 12, has only this kind of wrapper.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    outcome = yield
    if outcome.excinfo:
        return

    report = outcome.get_result()
    if report.failed:
        for used in getattr(item, "funcargs", {}).values():
            if isinstance(used, Kafka) and (log := used.new_log()):
                report.sections.append(("Kafka's log", log))
