# shellcheck shell=bash
kt topics create sales --partitions 2
kt topics create users
for n in 1 2 3 4 5 6; do
    status=paid
    [ $((n % 3)) != 0 ] || status=failed
    printf '%s:{"id":%s,"userId":"u%s","country":"DE","status":"%s","total":%s.5,"ship":{"city":"Bonn"},"items":[{"sku":"a"}]}\n' \
        "$n" "$n" $((n % 2)) "$status" "$n"
done | kt produce sales -K :
echo 'u1:{"name":"Ada"}' | kt produce users -K :
printf 'country,rate\nDE,1.1\n' > rates.csv
