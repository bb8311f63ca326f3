"""Uses the prompt of kt sql in a terminal."""

import os

import pexpect

from support import KT, kt


def start():
    prompt = pexpect.spawn(KT, ["sql", "--no-pager"], env={**os.environ, "TERM": "xterm"}, encoding="utf-8", timeout=120, dimensions=(40, 120))
    prompt.expect_exact("kt> ")
    return prompt


def ask(prompt, keys, *answers):
    prompt.send(keys)
    for answer in answers:
        prompt.expect_exact(answer)


kt("topics", "create", "shop.orders-v1")
kt("produce", "shop.orders-v1", text='{"grandTotal": 20}\n{"grandTotal": 22}\n')
prompt = start()
ask(prompt, "descr\t shop.o\t;\r", "BIGINT", "kt> ")
ask(prompt, "select sum(gran\t) * 1000\rfrom shop.o\t;\r", "42000", "kt> ")
ask(prompt, "select nope;\r", "there is no column nope", "kt> ")

# A long query shows a bar, and Ctrl-C ends only the query.
ask(prompt, "select max(value % 7) from generate_series(1, 1000000000000);\r", "░")
ask(prompt, "\x03", "cancelled", "kt> ")
ask(prompt, "create stream big as select * from shop.orders-v1 where grandTotal > 21;\r", "job big reads", "kt> ")
ask(prompt, "select grandTotal * 1000 from big emit changes;\r", "22000")
ask(prompt, "\x03", "cancelled", "kt> ")
ask(prompt, "show queries;\r", "running", "kt> ")
ask(prompt, "terminate big;\r", "\r\n", "kt> ")
prompt.sendeof()
prompt.expect(pexpect.EOF)
assert prompt.wait() == 0

prompt = start()
ask(prompt, "\x12sum(\r", "42000", "kt> ")
ask(prompt, "exit\r")
prompt.expect(pexpect.EOF)
assert prompt.wait() == 0
print("the prompt works")
