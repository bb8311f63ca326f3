# shellcheck shell=bash
kt install-links ~/.local/bin
