# shellcheck shell=bash
# kt dev: --nodes 3
