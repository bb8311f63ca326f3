# shellcheck shell=bash
kt install-links ~/.local/bin
kt topics create greetings
printf 'alice:hello\nbob:good morning\ncarol:goodbye\n' | kt produce greetings -K : -H lang=en
