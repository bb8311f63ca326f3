# shellcheck shell=bash
echo password=secret > secrets.properties
unset KT_BOOTSTRAP_SERVER KT_CLIENT_CONFIG
