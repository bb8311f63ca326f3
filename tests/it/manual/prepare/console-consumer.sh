# shellcheck shell=bash
kt install-links ~/.local/bin
kt topics create greetings
printf 'alice:hello\nbob:good morning\ncarol:goodbye\n' | kt produce greetings -K : -H lang=en
kt topics create profiles
printf 'alice:Oslo\nbob:Oslo\ncarol:Oslo\nalice:Bergen\n' | kt produce profiles -K :
echo '{"key":"bob","value":null}' | kt produce profiles --input-format jsonl
kt topics create payments
printf '{"amount":10}\n{"amount":\n{"amount":30}\n' | kt produce payments
kt groups reset ledger --topic payments --to-offset 1 --execute
