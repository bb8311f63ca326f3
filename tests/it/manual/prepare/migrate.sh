# shellcheck shell=bash
# A shop in the page's cluster, and a second cluster, which ends with this shell.
kt topics create shop.orders
seq 10 | kt produce shop.orders --atomic
kt consumer-groups reset-offsets shipping --topic shop.orders --to-offset 4 --execute
coproc second { kt broker --port 0 --until-eof --jq '.[].bootstrap_servers'; }
read -r servers <&"${second[0]}"
disown
kt context add old --bootstrap-server "$BOOTSTRAP_SERVERS"
kt context add new --bootstrap-server "$servers"
unset KT_BOOTSTRAP_SERVER KT_CLIENT_CONFIG

# The reader lets the copy run for days, during which a topic is created.
kill() {
    until kt topics describe shop.orders --context new; do builtin kill -0 "$1"; done
    kt topics create shop.refunds --context old
    until kt topics describe shop.refunds --context new; do builtin kill -0 "$1"; done
    builtin kill "$1"
}
