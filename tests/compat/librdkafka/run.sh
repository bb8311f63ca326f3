#!/bin/bash
# Runs the tests of librdkafka that need a broker, with its own test runner: a process for each, three in parallel.
# The source is that of the crate rdkafka-sys in Cargo.lock. Needs jq, a C++ compiler, OpenSSL and zlib.
#   run.sh HOST:PORT [NUMBER...]
#   LIBRDKAFKA_PROTOCOL  the group protocol: classic (default) or consumer
set -u
here=$(cd "$(dirname "$0")" && pwd)
manifest=$(cargo metadata --locked --format-version 1 --manifest-path "$here/../../../Cargo.toml" |
  jq -er '.packages[] | select(.name == "rdkafka-sys") | .manifest_path') || exit 1
crate=$(dirname "$manifest")
export BROKERS=${1:?HOST:PORT}; shift
cache=${KT_COMPAT_DIR:-$HOME/.cache/kt-compat}/$(basename "$crate")
runner=$cache/source/tests/test-runner
if [ ! -e "$cache/ready" ]; then
  mkdir -p "$cache"
  rm -rf "$cache/source"
  cp -R "$crate/librdkafka" "$cache/source" || exit 1
  cd "$cache/source" || exit 1
  # Some tests create topics with three replicas, but there is only one broker.
  sed -i 's/rd_kafka_NewTopic_new(topicname, partition_cnt, replication_factor,/rd_kafka_NewTopic_new(topicname, partition_cnt, replication_factor > 1 ? 1 : replication_factor,/' tests/test.c || exit 1
  # Kafka 4 refuses segments below 1 MiB.
  sed -i 's/"segment.bytes", "20000"/"segment.bytes", "1048576"/' tests/0129-fetch_aborted_msgs.c || exit 1
  { { [ -e config.h ] || ./configure; } && make -s -j2 libs && make -s -C tests -j2 build; } > "$cache/build.log" 2>&1 || { tail -20 "$cache/build.log" >&2; exit 1; }
  touch "$cache/ready"
fi
numbers=${*:-$(grep -v '^#' "$here/tests.txt" | awk '{print $1}')}
work=$(mktemp -d "$cache/run.XXXXXX")
trap 'rm -rf "$work"' EXIT
printf '%s\n' "bootstrap.servers=$BROKERS" broker.address.family=v4 test.timeout.multiplier=1.5 test.topic.random=true "test.topic.prefix=rdk$$" > "$work/test.conf"
export work runner RDKAFKA_TEST_CONF=$work/test.conf TEST_KAFKA_VERSION=4.3.0 TEST_CONSUMER_GROUP_PROTOCOL=${LIBRDKAFKA_PROTOCOL:-classic}
export LD_LIBRARY_PATH=../src:../src-cpp TEST_LEVEL=2 SECONDS_A_TEST=${SECONDS_A_TEST:-150}
cd "$cache/source/tests" || exit 1
one() {
  log=$work/$1
  TESTS=$1 timeout -k 2 "$SECONDS_A_TEST" "$runner" -p1 -Q -E -L -K > "$log" 2>&1
  code=$?
  why=$(sed 's/\x1b\[[0-9;]*m//g' "$log" | grep -aA1 -m1 '^### Test' | tr -s ' \t\n' ' ' | cut -c1-200)
  sed 's/\x1b\[[0-9;]*m//g' "$log" | awk -F'|' -v why="$why" -v number="$1" -v code=$code '
    $2 ~ /[0-9][0-9][0-9][0-9]_/ { gsub(/ /, "", $2); gsub(/ /, "", $3)
      if ($3 == "PASSED") print "PASS " $2; else if ($3 == "SKIPPED") print "SKIP " $2; else print "FAIL " $2 " " why
      told = 1 }
    END { if (!told) print "FAIL " number " ended with " code " " why }'
}
export -f one
printf '%s\n' $numbers | xargs -P 3 -I{} bash -c 'one {}'
