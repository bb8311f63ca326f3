"""Runs under `kt dev`, in an empty directory. Every rule must fire, and every query of the dashboard must have a result."""

import contextlib
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time
import urllib.parse
import urllib.request
from typing import ClassVar

KT = os.environ["KT"]
SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "src/extras/monitor/prometheus"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def kt(line, text=""):
    subprocess.run([KT, *line.split()], input=text, text=True, check=True, capture_output=True)


def free_address():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{probe.getsockname()[1]}"


def get(address, path):
    try:
        with HTTP.open(f"http://{address}{path}", timeout=5) as answer:
            return json.load(answer)
    except OSError:
        return None


def wait_until(what, is_so):
    deadline = time.monotonic() + 90
    while not is_so():
        assert time.monotonic() < deadline, f"still not so: {what}"
        time.sleep(0.2)
    print("ok:", what, flush=True)


@contextlib.contextmanager
def running(*words):
    log = pathlib.Path(f"{pathlib.Path(words[0]).name}-{time.monotonic_ns()}.log")
    with log.open("w") as out:
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        try:
            yield process
        except BaseException:
            print(words[0], log.read_text()[-2000:])
            raise
        finally:
            process.kill()
            process.wait()


class Slack(http.server.BaseHTTPRequestHandler):
    texts: ClassVar[list[str]] = []

    def do_POST(self):
        self.texts.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def fill():
    """A group that has stopped, one that has lost records, one that has left a topic, and one that is well."""
    for topic in ("t", "cut", "quiet"):
        kt(f"topics create {topic}")
    for topic in ("t", "cut"):
        kt(f"produce {topic}", "record\n" * 9)
    for group, topic, to in [("stopped", "t", "earliest"), ("late", "cut", "earliest"), ("left", "t", "earliest"), ("well", "t", "latest")]:
        kt(f"consumer-groups reset-offsets {group} --topic {topic} --to-{to} --execute")
    kt("delete-records --topic cut --before-offset 5")
    kt("configs alter --broker 1 --add-config leader.replication.throttled.rate=1000000000")


def configure(monitor, sick):
    """The rules as they are shipped, but without their delays, and with a second for the five minutes of a stuck monitor."""
    rules = (SHIPPED / "rules.yaml").read_text()
    subprocess.run(["promtool", "check", "rules", SHIPPED / "rules.yaml"], check=True)
    quick = re.sub(r"for: \d+m", "for: 0s", rules).replace("age_seconds > 300", "age_seconds > 0")
    pathlib.Path("rules.yaml").write_text(quick)
    config = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": ["rules.yaml"],
        "scrape_configs": [{"job_name": "kt", "static_configs": [{"targets": [monitor]}]}],
    }
    pathlib.Path("prometheus.yaml").write_text(json.dumps(config))
    pathlib.Path("alertmanager.yaml").write_text(json.dumps({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]}))
    clusters = {"prod": os.environ["KT_BOOTSTRAP_SERVER"], "sick": sick}
    pathlib.Path("burrow.toml").write_text("".join(f"[cluster.{name}]\nservers=['{at}']\n" for name, at in clusters.items()))
    return set(re.findall(r"- alert: (\w+)", rules))


def dashboard_queries():
    dashboard = json.loads((SHIPPED / "grafana.json").read_text())
    variables = [re.fullmatch(r"label_values\((.*), (\w+)\)", one["query"]) for one in dashboard["templating"]["list"][1:]]
    queries = [f'count by ({found[2]}) ({found[1]}) and on ({found[2]}) {{{found[2]}!=""}}' for found in variables]
    queries += [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    return [re.sub(r"\$cluster|\$group", ".*", query).replace("$__rate_interval", "1m") for query in queries]


def main():
    monitor, prometheus, alertmanager = free_address(), free_address(), free_address()
    slack = http.server.HTTPServer(("127.0.0.1", 0), Slack)
    threading.Thread(target=slack.serve_forever, daemon=True).start()
    fill()

    def query(text):
        answer = get(prometheus, "/api/v1/query?" + urllib.parse.urlencode({"query": text}))
        return answer["data"]["result"] if answer else []

    def firing(name):
        return {one["metric"].get("consumergroup") for one in query(f'ALERTS{{alertname="{name}", alertstate="firing"}}')}

    def managed():
        alerts = get(alertmanager, "/api/v2/alerts") or []
        return {(one["labels"].get("consumergroup", one["labels"]["cluster"]), one["labels"]["severity"]) for one in alerts}

    with contextlib.ExitStack() as stack:
        sick = stack.enter_context(running(KT, "broker", "--port", "0", "--nodes", "3", "--client-config", "sick.properties"))
        written = pathlib.Path("sick.properties")
        wait_until("the second cluster runs", lambda: written.exists() and written.read_text().endswith("\n"))
        servers = re.search("bootstrap.servers=([^,\n]*)", written.read_text())[1]
        kt(f"topics create only --replica-assignment 3 --bootstrap-server {servers}")
        kt(f"broker-ctl kill 3 --bootstrap-server {servers}")
        rules = configure(monitor, servers)
        for words in [
            ["prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb", f"--web.listen-address={prometheus}"],
            ["prometheus-alertmanager", "--config.file=alertmanager.yaml", "--storage.path=alerts", "--cluster.listen-address=", f"--web.listen-address={alertmanager}"],
            [KT, "console-consumer", "quiet", "--group", "left"],
            [KT, "console-consumer", "t", "--group", "hung", "--command-property", "enable.auto.commit=false"],
        ]:
            stack.enter_context(running(*words))
        wait_until("KafkaMonitorAbsent fires", lambda: firing("KafkaMonitorAbsent"))
        for group in ("left", "hung"):
            kt(f"broker-ctl wait stable {group}")
        options = f"--config burrow.toml --port {monitor.split(':')[1]} --interval 500ms --alertmanager http://{alertmanager}"
        stack.enter_context(running(KT, "monitor", *options.split(), "--alert-slack", f"http://127.0.0.1:{slack.server_port}/hook"))
        expected = {
            "KafkaGroupInError": {"stopped", "late"},
            "KafkaGroupLostRecords": {"late"},
            "KafkaGroupFallsBehind": {"left"},
            "KafkaGroupLagUnknown": {"hung"},
            "KafkaMonitorStuck": {None},
            "KafkaClusterDegraded": {None},
            "KafkaPartitionsUnavailable": {None},
            "KafkaMonitorAbsent": set(),
            "KafkaClusterAway": set(),
        }
        assert rules == set(expected), rules
        for name, groups in expected.items():
            wait_until(f"{name} fires for {groups}", lambda name=name, groups=groups: firing(name) == groups)
        for text in dashboard_queries():
            wait_until(text, lambda text=text: query(text))
        lags = next(text for text in dashboard_queries() if "lag_sum" in text)
        found = {one["metric"]["consumergroup"]: one["value"][1] for one in query(lags)}
        assert found == {"stopped": "9", "late": "9", "left": "9", "well": "0"}, found

        alerts = {("stopped", "critical"), ("late", "critical"), ("left", "warning"), ("hung", "warning")}
        wait_until("Alertmanager has the alerts", lambda: managed() == alerts)
        kt("consumer-groups reset-offsets stopped --topic t --to-latest --execute")
        sick.send_signal(signal.SIGKILL)
        wait_until("one has ended, and one is new", lambda: managed() == alerts - {("stopped", "critical")} | {("sick", "critical")})
        wait_until("KafkaClusterAway fires", lambda: firing("KafkaClusterAway"))
        for text in ("stopped of cluster prod is ERR", "stopped of cluster prod is OK", "Cluster sick does not respond"):
            wait_until(f"Slack has '{text}'", lambda text=text: any(text in told for told in Slack.texts))


main()
