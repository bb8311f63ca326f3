# shellcheck shell=bash
# What every page may take for granted: records in `orders`, a group that has read some, and the reader's own test script.
kt topics create orders --partitions 3
for name in alice bob carol dave erin frank grace heidi; do
    printf '%s\t%s\n' "$name" "an order" "$name" "an error"
done | kt console-producer orders --reader-property parse.key=true
kt consumer-groups reset-offsets billing --topic orders --to-offset 1 --execute
printf '#!/bin/sh\nexec kt ready --round-trip\n' > integration-tests.sh
chmod +x integration-tests.sh
