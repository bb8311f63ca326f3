#!/bin/bash
# run.sh HOST:PORT [REGEX]: Apache Kafka's own integration tests of Streams, or the classes that match. Needs Java 25 and Maven.
#
# Each class starts a cluster of its own, so the address is not used. That is `$KT broker`, or Kafka's if KT is not set.
# KT_COMPAT_JOBS classes run at a time (default: 2). Their logs stay in the cache.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cache=${KT_COMPAT_DIR:-$HOME/.cache/kt-compat}/streams
jars=$cache/jars-$(cksum < "$here/pom.xml" | cut -d' ' -f1)

if [ ! -d "$jars" ]; then
  mvn -q -B -f "$here/pom.xml" dependency:copy-dependencies -DoutputDirectory="$jars.part" >&2
  mv "$jars.part" "$jars"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

sources=("$here/Launcher.java")
[ -z "${KT:-}" ] || sources+=("$here/KafkaClusterTestKit.java")
javac -nowarn -proc:none -cp "$jars/*" -d "$work/classes" "${sources[@]}" >&2

run_class() {
  local name=${1##*.}

  TMPDIR=$work timeout --foreground -k 10 3600 java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    -Djava.net.preferIPv4Stack=true -Djava.io.tmpdir="$work" -Dlog4j2.configurationFile="file:$here/log4j2.properties" \
    -cp "$work/classes:$jars/*" Launcher "$1" 2> "$cache/$name.log" || echo "FAIL $name ended with exit code $?"
}
export -f run_class
export cache here jars work

# shellcheck disable=SC2016 # The inner shell expands it.
jar tf "$jars"/kafka-streams-integration-tests-*.jar |
  sed -n 's|/|.|g; s|^\([A-Za-z0-9.]*Test\)\.class$|\1|p' |
  grep -E "${2:-.}" |
  sort |
  xargs -r -n 1 -P "${KT_COMPAT_JOBS:-2}" bash -c 'run_class "$1"' run_class
