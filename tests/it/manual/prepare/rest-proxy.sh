# shellcheck shell=bash
# kt dev: --rest-proxy
