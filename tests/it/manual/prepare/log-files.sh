# shellcheck shell=bash
kt dev --data-dir data --topic orders -- sh -c "printf 'an order\nan error\nan order\n' | kt console-producer orders"
