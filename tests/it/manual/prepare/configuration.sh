# shellcheck shell=bash
touch .config/kt/test.properties
