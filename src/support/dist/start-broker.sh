#!/bin/sh
# Starts a broker that runs until the CI job ends, and prints its address: start-broker.sh [OPTIONS OF kt broker]
# KT_INSTALL_DIR is the directory for its log and process id. New jobs should call `kt broker --detach` themselves.
set -eu

file=${KT_INSTALL_DIR:-/tmp}/kt-broker
[ ! -e "$file" ] || file=$file-$$
kt broker --detach --env-file "$file" "$@" > /dev/null
. "$file"
echo "$KT_BROKER_PID" > "${file%/*}/kt-broker.pid"
echo "$BOOTSTRAP_SERVERS"
