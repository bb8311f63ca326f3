# shellcheck shell=bash
kt install-links ~/.local/bin
kt dev --data-dir data --topic orders -- sh -c "printf 'an order\nan error\nan order\n' | kt console-producer orders &&
    kt groups reset billing --topic orders --to-offset 1 --execute"
