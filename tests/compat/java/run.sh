#!/bin/bash
# run.sh HOST:PORT [REGEX]: tests Kafka's own Java clients: producers, consumers, share consumers, Admin, Kafka Streams.
# Needs Java 25 and Maven.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
kafka=$here/../../kafka/kafka
classes=${KT_COMPAT_DIR:-$HOME/.cache/kt-compat}/java-classes
jars=$("$kafka" install)
mkdir -p "$classes"
javac -nowarn -cp "$jars/*" -d "$classes" "$here"/*.java >&2
work=$(mktemp -d); trap 'rm -rf "$work"' EXIT
cd "$work"
java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Dlog4j2.configurationFile=file:$here/log4j2.properties" -cp "$jars/*:$classes" Main "$@"
