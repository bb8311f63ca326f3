# shellcheck shell=bash
kt install-links ~/.local/bin
kt topics create events
