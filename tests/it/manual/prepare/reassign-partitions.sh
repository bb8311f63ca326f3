# shellcheck shell=bash
# kt dev: --nodes 4 --acls --override broker.session.timeout.ms=9000
kt install-links ~/.local/bin
