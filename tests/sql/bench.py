"""Measures kt sql over 10 million records of 200 bytes, in 6 partitions of the broker on the same machine. Prints medians."""

import json
import os
import random
import statistics
import subprocess
import sys
import time
from pathlib import Path

from support import KT, kt

RECORDS = 10_000_000
# So many different ones are sent again and again.
BLOCK = 100_000
RUNS = 5
# With its default queue, kcat pauses for a second whenever that is full.
KCAT_QUEUE = "-X queued.min.messages=5000000 -X queued.max.messages.kbytes=1500000"
QUERY = "select country, count(*), round(sum(total)) from {} where status = 'failed' group by 1 order by 1"
LAST_MINUTE = "select country, count(*) from json where _timestamp > now() - interval '1 minute' group by 1"
TYPES = {"id": "long", "user": "string", "country": "string", "status": "string", "total": "double", "items": "int", "mail": "string", "note": "string"}


def block():
    pick = random.Random(1)
    for n in range(BLOCK):
        value = {
            "id": n,
            "user": f"user-{pick.randrange(100_000)}",
            "country": pick.choice(["DE", "FR", "US", "JP", "BR", "IN", "GB", "ES"]),
            "status": pick.choice(["paid"] * 7 + ["new", "sent", "failed"]),
            "total": pick.randrange(100_000) / 100,
            "items": pick.randrange(1, 9),
            "mail": f"{pick.getrandbits(40):x}@example.com",
            "note": "",
        }
        value["note"] = pick.randbytes(100).hex()[: 200 - len(json.dumps(value, separators=(",", ":")))]
        yield json.dumps(value, separators=(",", ":")) + "\n"


def fill(topic, text, *options):
    kt("topics", "create", topic, "--partitions", "6")
    with subprocess.Popen([KT, "produce", topic, *options], stdin=subprocess.PIPE) as producer:
        for _ in range(RECORDS // BLOCK):
            producer.stdin.write(text)
        producer.stdin.close()
    assert producer.returncode == 0


def measure(line):
    """Returns the output, the seconds, and the MiB of the largest process."""
    began = time.monotonic()
    done = subprocess.run(["/usr/bin/time", "-f", "%M", "-o", "memory", "bash", "-c", f"set -o pipefail; {line}"], stdout=subprocess.PIPE, text=True, check=True)
    return done.stdout, time.monotonic() - began, int(Path("memory").read_text()) / 1024


def report(name, runs):
    seconds = [run[1] for run in runs]
    print(f"{name}: {statistics.median(seconds):.3f} s ({min(seconds):.3f} to {max(seconds):.3f}), {max(run[2] for run in runs):.0f} MiB", flush=True)
    return statistics.median(seconds)


lines = list(block())
Path("order.avsc").write_text(json.dumps({"type": "record", "name": "Order", "fields": [{"name": n, "type": t} for n, t in TYPES.items()]}))
fill("json", "".join(lines).encode())
fill("avro", "".join(lines).encode(), "--avsc", "order.avsc")
Path("duck.py").write_text(f"""import duckdb
source = "read_json('/dev/stdin', format = 'newline_delimited', columns = {{country: 'VARCHAR', status: 'VARCHAR', total: 'DOUBLE'}})"
for row in duckdb.sql({QUERY!r}.format(source)).fetchall():
    print(*row, sep=",")
""")
commands = {
    "kt sql, JSON": f'{KT} sql "{QUERY.format("json")}" -o csv | tail -n +2',
    "kt sql, Avro": f'{KT} sql "{QUERY.format("avro")}" -o csv | tail -n +2',
    "kcat | DuckDB": f"kcat -C -q -e -b {os.environ['KT_BOOTSTRAP_SERVER']} -t json {KCAT_QUEUE} | {sys.executable} duck.py",
}
rounds = [[measure(line) for line in commands.values()] for _ in range(RUNS + 1)][1:]
assert len({run[0] for runs in rounds for run in runs}) == 1, rounds
ours, _, theirs = (report(name, runs) for name, runs in zip(commands, zip(*rounds, strict=True), strict=True))
print(f"{RECORDS / ours / 1e6:.2f} million JSON records a second, {theirs / ours:.1f} times as fast as kcat and DuckDB")

# A minute without records, and then one of 1,000 a second.
time.sleep(60)
kt("produce", "json", text="".join(lines[:60_000]))
runs = [measure(f'{KT} sql "{LAST_MINUTE}" -o csv') for _ in range(RUNS + 1)][1:]
assert sum(int(line.split(",")[1]) for line in runs[-1][0].splitlines()[1:]) == 60_000
report("the last minute, 60,000 records", runs)
