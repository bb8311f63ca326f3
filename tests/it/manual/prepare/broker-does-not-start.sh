# shellcheck shell=bash
# A log directory after a crash, with a page of zeros in a segment that was not flushed.
cp -R "$FIXTURES/log-directory/data" data
(
    cd data || exit
    # shellcheck source=/dev/null
    . "$FIXTURES/log-directory/damage.sh"
    crash
    zero "$(orders 340)" 4096 4096
    mkdir lost+found
)
kt topics create recovered --config retention.ms=-1
