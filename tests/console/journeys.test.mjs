// Journeys through every page. Elements are found by role and label, as people and screen readers find them.
// With SHOTS=DIR, each page that is audited is saved as a picture.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { auditPage, commandsFor, home, launch, start } from "./support.mjs";

const HTML = `<img src=x onerror=alert(1)><script>alert("2")</script>'&amp;`;
let browser, broker, kt, page;
const complaints = [];

before(async () => {
  const settings = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    "offsets.topic.num.partitions=3",
  ];
  const words = "broker --port 0 --nodes 3 --until-eof --ui=0 --schema-registry=0 --connect=0 --topic orders:3:3".split(" ");
  broker = await start([...words, ...settings.flatMap((setting) => ["--override", setting])], "ui.url");
  kt = commandsFor(broker);
  const order = (n) => `customer-${n % 7}:{"id":${n},"total":${n * 3},"status":"${n % 40 ? "paid" : "failed"}"}\n`;
  kt("produce orders -K :", Array.from({ length: 120 }, (_, n) => order(n)).join(""));
  kt("consumer-groups reset-offsets billing --topic orders --to-offset 5 --execute");
  browser = await launch();
  page = await (await browser.newContext({ viewport: { width: 1280, height: 800 }, timezoneId: "Asia/Kolkata" })).newPage();
  page.setDefaultTimeout(60_000);
  page.on("dialog", (dialog) => complaints.push(`a dialog: ${dialog.message()}`) && dialog.dismiss());
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => message.text().includes("Content Security Policy") && complaints.push(message.text()));
  page.on("request", (request) => new URL(request.url()).hostname !== "127.0.0.1" && complaints.push(request.url()));
  await page.goto(broker["ui.url"]);
});

afterEach(() => assert.deepEqual(complaints.splice(0), []));

after(async () => {
  await browser?.close();
  await broker?.stop();
});

const link = (name) => page.getByRole("link", { name, exact: true }).first();
const button = (name) => page.getByRole("button", { name, exact: true });
const field = (name) => page.getByLabel(name, { exact: true }).and(page.locator("input, textarea, select"));
const heading = (name) => page.getByRole("heading", { level: 1, name, exact: true }).waitFor();
const table = (name) => page.getByRole("table", { name, exact: true });
const row = (name, text) => table(name).getByRole("row").filter({ hasText: text });
const says = (text) => page.getByText(text).first().waitFor();

async function go(section) {
  await page.getByRole("navigation", { name: "Sections" }).getByRole("link", { name: section }).click();
  await heading(section);
}

async function fill(fields) {
  for (const [name, value] of Object.entries(fields)) await field(name).fill(value);
}

async function apply() {
  await button("Apply").click();
  await says("Done.");
  await link("Continue").click();
}

const audit = (name) => auditPage(page, name);

test("the overview, by keyboard", async () => {
  await says("The cluster is well, but not every group is consuming");
  assert.ok(!page.url().includes("token"));
  await row("Groups furthest behind", "billing").getByRole("cell", { name: "105", exact: true }).waitFor();
  assert.equal(await row("Brokers", "Running").count(), 3);
  await audit("overview");
  await page.keyboard.press("Tab");
  assert.equal(await page.evaluate(() => document.activeElement.textContent), "Skip to the page");
  await link("Topics").press("Enter");
  await heading("Topics");
  await page.waitForLoadState();
  await page.keyboard.press("/");
  await page.keyboard.type("nothing");
  await says("Nothing matches");
  assert.ok(page.url().endsWith("?q=nothing"));
  await button("Light or dark").press("Enter");
  await page.reload();
  assert.equal(await page.evaluate(() => getComputedStyle(document.documentElement).colorScheme), "dark");
  await page.context().clearCookies({ name: "kt_theme" });
});

test("a broker has a page", async () => {
  await go("Brokers");
  await link("Broker 2").click();
  await row("Topics", "orders").waitFor();
  await row("Configs", "super.users").waitFor();
  await audit("broker");
});

test("times are shown in the local zone, and can be searched for", async () => {
  const local = "2026-01-02 08:34:05.006+05:30";
  const record = (timestamp) => `${JSON.stringify({ value: "tick", timestamp })}\n`;
  kt("topics create clock --config retention.ms=-1");
  kt("produce clock --input-format jsonl", [5, 6].map((ms) => record(Date.UTC(2026, 0, 2, 3, 4, 5, ms))).join(""));

  await page.goto(new URL("/c/embedded/records?topic=clock", page.url()).href);
  await button("Show local time").click();
  await row("Records", local).waitFor();

  await page.goto(`${page.url()}&from=${encodeURIComponent(local)}`);
  await says("1 record, and there are no more");
  await row("Records", local).waitFor();
  await table("Records").getByRole("columnheader", { name: "Time", exact: true }).waitFor();

  await button("Show UTC").click();
  await row("Records", "2026-01-02 03:04:05.006").waitFor();
});

test("a topic is created, changed, changed back and deleted", async () => {
  await go("Topics");
  await row("Topics", "orders").getByRole("cell", { name: "120", exact: true }).waitFor();
  await audit("topics");
  await link("Create a topic").click();
  await fill({ Name: "returns", Partitions: "2", "Replication factor": "9", "retention.ms": "1d" });
  await button("Show the plan").click();
  await page.getByRole("alert").filter({ hasText: "rejected this change" }).waitFor();
  await audit("form");
  await fill({ "Replication factor": "2" });
  await button("Show the plan").click();
  await row("Plan", "2 partitions, 2 replicas, retention.ms=86400000").waitFor();
  assert.ok(!kt("topics list").includes("returns"));
  await apply();
  await heading("returns");
  await link("Change").click();
  assert.equal(await field("retention.ms").inputValue(), "86400000");
  await fill({ "retention.ms": "5000000" });
  await button("Show the plan").click();
  await row("Plan", /86400000.*5000000/).waitFor();
  await audit("plan");
  await apply();
  await heading("returns");
  await link("Configs").click();
  await row("Configs", "5000000").waitFor();

  await go("Journal");
  await audit("journal");
  await row("Changes", "configs alter").getByRole("link").click();
  await button("Undo").waitFor();
  await audit("entry");
  await button("Undo").click();
  await apply();
  await row("Changes", "configs alter").getByText("undone").waitFor();
  assert.match(kt("topics describe returns"), /retention.ms=86400000/);

  await go("Topics");
  await link("returns").click();
  await button("Delete").click();
  await says("An undo cannot restore the records");
  await apply();
  await heading("Topics");
  assert.ok(!kt("topics list").includes("returns"));
});

test("records are searched, continued, exported, followed, produced and sent again", async () => {
  await go("Topics");
  await link("orders").click();
  await row("Consumers", "billing").waitFor();
  await audit("topic");
  await link("Partitions").click();
  await table("Partitions").waitFor();
  assert.equal(await table("Partitions").getByRole("cell", { name: "Leader" }).count(), 3);
  await link("Records").click();
  await says("50 records so far");
  await audit("records");
  await button("Continue").click();
  await says("100 records so far");
  await button("Continue").click();
  await says("120 records, and there are no more");
  assert.equal(new Set(await row("Records", "customer").allTextContents()).size, 120);

  await fill({ Filter: "failed" });
  await button("Search").click();
  await says("3 records, and there are no more");
  const [download] = await Promise.all([page.waitForEvent("download"), link("Export").click()]);
  const exported = readFileSync(await download.path(), "utf8").trim().split("\n");
  assert.deepEqual(exported.map((line) => JSON.parse(JSON.parse(line).value).id).sort(), [0, 40, 80]);

  await row("Records", '"id":40').getByRole("link").click();
  await says('"status": "failed"');
  await audit("record");
  await button("Send again").click();
  await apply();
  await link("Produce").click();
  await fill({ Key: "zoe", Value: "two\nlines", Headers: "trace=7" });
  await button("Show the plan").click();
  await apply();
  const written = JSON.parse(kt("consume orders --filter key=zoe -o jsonl"));
  assert.deepEqual([written.value, written.headers], ["two\nlines", [{ key: "trace", value: "7" }]]);
  assert.equal(kt("consume orders --filter value.id=40").trim().split("\n").length, 2);

  await field("Order").selectOption("Live");
  await button("Search").click();
  await says("Live: 0 records");
  kt("produce orders", "just now\n");
  await row("Records", "just now").waitFor();
  await button("Stop").click();
  kt("produce orders", "in the pause\n");
  await button("Continue").click();
  await says("Live: 2 records");
});

test("a row opens in place, and gives columns, filters and the history of its key", async () => {
  kt("topics create users");
  const hourAgo = Date.now() - 3_600_000;
  const versions = [["ann", '{"city":"Oslo","age":30}'], ["bob", '{"city":"Rome","age":40}'], ["ann", '{"city":"Bern","age":30}'], ["bob", null]];
  kt("produce users --input-format jsonl", versions.map(([key, value], n) => `${JSON.stringify({ key, value, timestamp: hourAgo + n * 600_000 })}\n`).join(""));
  await page.goto(new URL("records?topic=users", page.url()).href);
  await row("Records", "Tombstone").waitFor();
  await page.locator('datalist option[value^="value.city"]').first().waitFor({ state: "attached" });
  for (const [name, offer] of [[/city/, "Show as a column"], [/age/, "Only this value"]]) {
    await row("Records", "Bern").getByRole("button").click();
    await page.getByRole("group", { name: "Value" }).getByRole("button", { name }).click();
    await audit("open row");
    await link(offer).click();
    await table("Records").getByRole("columnheader", { name: "value.city" }).waitFor();
  }
  await says("2 records, and there are no more");
  assert.equal(new URL(page.url()).searchParams.get("column"), "value.city");

  const bars = await page.getByRole("img", { name: "4 offsets" }).boundingBox();
  await page.mouse.move(bars.x + bars.width / 2, bars.y + 9);
  await page.mouse.down();
  await page.mouse.move(bars.x + bars.width - 2, bars.y + 9);
  await page.mouse.up();
  await says("1 record, and there are no more");
  await row("Records", "Bern").getByRole("button").click();
  await link("History of this key").click();
  await page.getByRole("deletion").filter({ hasText: "Oslo" }).waitFor();
  await page.getByRole("insertion").filter({ hasText: "Bern" }).waitFor();
  await audit("history");

  await page.goto(new URL("../records?topic=users&key_as=hex", page.url()).href);
  await row("Records", "61 6e 6e").first().waitFor();
  await link("Analysis").click();
  await row("Findings", "Tombstones").waitFor();
  await audit("analysis");
});

const open = (address) => page.goto(new URL(`/c/embedded/${address}`, page.url()).href);
const numbers = (from, count) => Array.from({ length: count }, (_, n) => `n${from + n}`);

test("a tail shows every record of a batch and of a pause", async () => {
  const produce = (from, count) => kt("produce ticks -K :", numbers(from, count).map((n) => `${n}:${n}\n`).join(""));
  kt("topics create ticks --partitions 3");
  await open("records?topic=ticks&order=live");
  await says("Live: 0 records");
  produce(0, 60);
  await says("Live: 60 records");

  await button("Stop").click();
  produce(60, 140);
  await button("Continue").click();
  await says("Live: 200 records");

  await table("Records").getByRole("button").first().click();
  await says("Paused: 200 records");
  produce(200, 200);
  await button("Continue").click();
  await says("Live: 400 records");
  const shown = await table("Records").locator("tbody > tr > td.value").allTextContents();
  assert.deepEqual(shown.sort(), numbers(0, 400).sort());

  produce(400, 2000);
  await says("Live: 2,400 records, of which the newest 500 are shown");
});

test("a tail in a hidden tab gives its connection back, and misses no record", async () => {
  const produce = (from, count) => kt("produce unseen -K :", numbers(from, count).map((n) => `${n}:${n}\n`).join(""));
  // A headless browser has no background tabs.
  const setHidden = (value) =>
    page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, value);

  kt("topics create unseen --partitions 3");
  await open("records?topic=unseen&order=live");
  await says("Live: 0 records");
  produce(0, 10);
  await says("Live: 10 records");

  const closed = page.waitForEvent("requestfailed", (request) => request.resourceType() === "eventsource");
  await setHidden(true);
  await closed;
  await says("Paused: 10 records");
  produce(10, 190);
  await setHidden(false);
  await says("Live: 200 records");
  const shown = await table("Records").locator("tbody > tr > td.value").allTextContents();
  assert.deepEqual(shown.sort(), numbers(0, 200).sort());

  // A tail that its user has stopped stays stopped.
  await button("Stop").click();
  await setHidden(true);
  await setHidden(false);
  assert.ok(await button("Continue").isVisible());
});

test("a search from an offset does not warn of the order, and a failed export says why", async () => {
  kt("topics create steps");
  const lines = numbers(0, 5).map((value, n) => `${JSON.stringify({ value, timestamp: Date.now() - 9000 + n * 1000 })}\n`);
  kt("produce steps --input-format jsonl", lines.join(""));
  await open("records?topic=steps&partition=0&offset=2");
  await says("3 records, and there are no more");
  assert.deepEqual(await table("Records").locator("td.value").allTextContents(), numbers(2, 3));
  assert.equal(await page.getByRole("alert").count(), 0);

  await open("records?topic=steps&value_as=long");
  await link("Export").click();
  await page.getByRole("alert").filter({ hasText: /The export has failed: .*do not fit the decoder/ }).waitFor();
});

test("a reloaded form keeps what was entered, and nothing else", async () => {
  kt("topics create drafts --config retention.ms=86400000");
  await open("topic/change?topic=drafts");
  await fill({ Partitions: "2" });
  kt("configs set drafts retention.ms=172800000");
  await page.reload();
  assert.equal(await field("retention.ms").inputValue(), "172800000");
  await button("Show the plan").click();
  await row("Plan", "partitions").waitFor();
  assert.equal(await row("Plan", "retention.ms").count(), 0);

  await open("records/produce?topic=drafts");
  const keyFormat = page.locator("select[name=key_format]");
  const tombstone = field("Send a tombstone in place of the value");
  await keyFormat.selectOption("long", { force: true });
  await tombstone.check();
  await page.reload();
  assert.deepEqual([await keyFormat.inputValue(), await tombstone.isChecked()], ["long", true]);
});

test("dead letters are listed and replayed", async () => {
  kt("topics create users.dlq");
  kt("produce users.dlq -H __connect.errors.topic=users -H __connect.errors.exception.message=Timeout", "lost\n");
  await page.goto(new URL("/c/embedded/topic?topic=users.dlq", page.url()).href);
  await link("Dead letters").click();
  await row("Dead letters", "Timeout").waitFor();
  await audit("dead letters");
  await button("Replay these").click();
  await apply();
  assert.equal(kt("consume users --filter value=lost"), "lost\n");
  await go("Topics");
});

test("large and binary values", async () => {
  kt("topics create blobs --config max.message.bytes=20000000");
  const lines = [{ value: "x".repeat(10 << 20) }, { value_base64: "AP8Q" }].map((record) => JSON.stringify(record) + "\n");
  kt("produce blobs --input-format jsonl -X max.request.size=20000000", lines.join(""));
  await page.goto(new URL("records?topic=blobs", page.url()).href);
  await row("Records", "00 ff 10").waitFor();
  await row("Records", "10.0 MiB").getByRole("link").click();
  await says("This is the first 64.0 KiB of 10.0 MiB");
  const [download] = await Promise.all([page.waitForEvent("download"), link("Download the value (10.0 MiB)").click()]);
  assert.equal(readFileSync(await download.path()).length, 10 << 20);
  kt("topics delete blobs");
});

test("a group is reset", async () => {
  await go("Groups");
  await link("billing").waitFor();
  await audit("groups");
  await link("billing").click();
  await says("No members");
  await audit("group");
  await link("Reset offsets").click();
  await field("Reset to").selectOption("Its offsets plus a number");
  await fill({ "Time, offset or number": "-2" });
  await button("Show the plan").click();
  await row("Plan", "orders-1").getByRole("cell", { name: "3 reads 2 again" }).waitFor();
  await apply();
  await row("Offsets", "orders").nth(2).getByRole("link", { name: "3", exact: true }).waitFor();
});

test("schemas have a diff, and decode and encode records", async () => {
  await go("Schemas");
  await says("No schemas yet");
  await audit("empty");
  const fields = [{ name: "name", type: "string" }, { name: "age", type: ["null", "int"], default: null }];
  for (const count of [1, 2]) {
    writeFileSync(join(home, "person.avsc"), JSON.stringify({ type: "record", name: "Person", fields: fields.slice(0, count) }));
    kt("schema register people-value person.avsc");
  }
  await page.reload();
  await link("people-value").click();
  await page.getByRole("insertion").filter({ hasText: '"age"' }).waitFor();
  await audit("subject");

  kt("topics create people");
  await page.goto(new URL("records/produce?topic=people", page.url()).href);
  await button("Fill in an example of a value").click();
  assert.equal(typeof JSON.parse(await field("Value").inputValue()).name, "string");
  await fill({ Value: '{"name":7}' });
  await button("Show the plan").click();
  await says("That does not fit people-value");
  assert.equal(await field("Value").inputValue(), '{"name":7}');
  await audit("produce");
  await fill({ Value: '{"name":"Ada","age":36}' });
  await button("Show the plan").click();
  await apply();
  await row("Records", /schema 2.*"Ada".*36/).getByRole("button").click();
  await says("version 2");

  await page.goto(new URL("subject?subject=people-value", page.url()).href);
  await link("New version").click();
  const withCity = (more) => JSON.stringify({ type: "record", name: "Person", fields: [...fields, { name: "city", type: "string", ...more }] });
  await fill({ Schema: withCity({}) });
  await button("Show the plan").click();
  await says("It is not compatible");
  await fill({ Schema: withCity({ default: "" }) });
  await button("Show the plan").click();
  await says("The registry finds it compatible");
  await audit("register");
  await apply();
  assert.match(kt("schema get people-value"), /city/);
});

test("a topic is asked with SQL", async (t) => {
  if (!(await link("Query").count())) {
    assert.ok(!process.env.KT_NEEDS_SQL, "this kt has no SQL");
    return t.skip("this kt has no SQL");
  }
  kt("topics create sales");
  kt("produce sales", [["failed", 120], ["paid", 5], ["failed", 240]].map(([status, total]) => `${JSON.stringify({ status, total })}\n`).join(""));
  await go("Query");
  await audit("query, empty");
  await fill({ SQL: "select nope from sales" });
  await button("Run").click();
  await page.getByRole("alert").filter({ hasText: "there is no column nope" }).waitFor();
  const [text, name] = [HTML.replaceAll("'", "''"), HTML.replaceAll('"', '""')];
  await fill({ SQL: `select status, count(*), sum(total), '${text}' as "${name}"\nfrom sales group by 1 order by 1` });
  await field("SQL").press("Control+Enter");
  await row("Rows", "failed").getByRole("cell", { name: "360", exact: true }).waitFor();
  await row("Rows", "paid").getByRole("cell", { name: HTML }).waitFor();
  await table("Rows").getByRole("columnheader", { name: HTML }).waitFor();
  await audit("query");
});

test("a connector is created, paused and deleted, and its secret stays on the server", async () => {
  await go("Connectors");
  await link("Create a connector").click();
  await link("FileStreamSinkConnector").click();
  await fill({ file: join(home, "out") });
  await audit("connector form");
  await fill({ Settings: "{" });
  assert.ok(!(await field("Settings").evaluate((box) => box.checkValidity())));
  await fill({ Settings: JSON.stringify({ name: "archive", config: { topics: "people", "db.password": "hunter2" } }) });
  await button("Show the plan").click();
  await button("Apply").waitFor();
  assert.ok(!(await page.content()).includes("hunter2"));
  await apply();
  await row("Tasks", "FAILED").waitFor();
  await row("Config", "db.password").getByText("[hidden]").waitFor();
  assert.ok(!(await page.content()).includes("hunter2"));
  await audit("connector");
  await button("Pause").click();
  await apply();
  await button("Resume").waitFor();
  await go("Connectors");
  await audit("connectors");
  await link("archive").click();
  await button("Delete").click();
  await apply();
  await says("No connectors yet");
  await page.goto(new URL("records?topic=connect-configs&filter=db.password", page.url()).href);
  await row("Records", "connector-archive").getByRole("link").click();
  await says('"db.password": "[hidden]"');
  const download = await page.request.get(new URL(await page.getByRole("link", { name: "Download the value" }).getAttribute("href"), page.url()).href);
  assert.equal(download.status(), 403);
});

test("an ACL is added and removed", async () => {
  await go("ACLs");
  await link("Add an ACL").click();
  await fill({ Principal: "User:alice", "Resource name": "ord" });
  await field("Operation").selectOption("READ");
  await field("The name is a prefix").check();
  await button("Show the plan").click();
  await apply();
  await row("ACLs", /User:alice.*READ.*prefix/).waitFor();
  await audit("acls");
  await button("Remove READ of User:alice on ord").click();
  await apply();
  await says("No ACLs yet");
});

test("names and records that are full of HTML stay text", async () => {
  const shows = async (name) => {
    await row(name, HTML).first().waitFor();
    assert.equal(await page.locator("main img, main script").count(), 0);
  };
  kt("topics create hostile");
  kt("produce hostile --input-format jsonl", JSON.stringify({ key: HTML, value: HTML, headers: [{ key: HTML, value: HTML }] }));
  kt(["consumer-groups", "reset-offsets", "--group", `../${HTML}`, "--topic", "hostile", "--to-earliest", "--execute"]);
  kt(["acls", "add", "--allow-principal", `User:${HTML}`, "--operation", "read", "--group", HTML]);
  writeFileSync(join(home, "doc.avsc"), JSON.stringify({ type: "enum", name: "E", symbols: ["A"], doc: HTML }));
  kt(["schema", "register", HTML, "doc.avsc"]);

  await go("Groups");
  await shows("Groups");
  await field("Filter groups").fill(HTML);
  await link("billing").waitFor({ state: "detached" });
  await link(`../${HTML}`).click();
  await heading(`../${HTML}`);
  await audit("hostile");
  await row("Offsets", "hostile").getByRole("link", { name: "0", exact: true }).click();
  await shows("Records");
  await row("Records", HTML).getByRole("link").click();
  await shows("Headers");
  await button("Send again").click();
  await shows("Record");
  for (const [section, name] of [["ACLs", "ACLs"], ["Journal", "Changes"], ["Schemas", "Subjects"]]) {
    await go(section);
    await shows(name);
  }
  await link(HTML).click();
  await heading(HTML);
  await page.goto(new URL(`group?group=${encodeURIComponent(HTML)}`, page.url()).href);
  await page.getByRole("alert").filter({ hasText: HTML }).waitFor();
});

test("partitions are reassigned by a plan", async () => {
  kt("topics create lopsided --replica-assignment 1,1,1");
  kt("produce lopsided", "a\nb\nc\n");
  await go("Reassignments");
  await says("Nothing is moving");
  await link("Plan a reassignment").click();
  await field("Goal").selectOption("Drain brokers");
  await fill({ Brokers: "1", Topic: "lopsided" });
  await button("Plan").click();
  await says("3 partitions to change");
  await audit("planner");
  await button("Review the moves").click();
  await button("Apply").click();
  await says("Done: 3 of 3 partitions moved");
  await audit("reassignments");
  assert.ok(JSON.parse(kt("topics describe lopsided -o json")).every(({ replicas }) => !replicas.includes(1)));
});

test("nodes are killed, restarted and isolated", async () => {
  const orders = (text) => row("Partitions", "orders-").getByRole("cell", { name: text, exact: true });
  const act = async (name) => {
    await button(name).click();
    await button("Apply").click();
  };
  await go("Nodes");
  await act("Kill node 2");
  await orders("Down").nth(2).waitFor();
  await orders("Leader").nth(2).waitFor();
  await audit("nodes");
  await act("Restart node 2");
  await orders("In sync").nth(5).waitFor();
  await act("Isolate node 3");
  await orders("Out of sync").nth(2).waitFor();
  await act("Reconnect node 3");
  await orders("In sync").nth(5).waitFor();
});

test("a tail is not live while its broker is down", async () => {
  kt("topics create alone --replica-assignment 3");
  await open("records?topic=alone&order=live");
  await says("Live: 0 records");
  kt("broker-ctl kill 3");
  await says("No broker responds for alone-0");
  kt("broker-ctl restart 3");
  kt("produce alone", "back\n");
  await says("Live: 1 record");
});

test("a cluster that is away says so, and the others go on", async () => {
  const other = await start("broker --port 0 --until-eof".split(" "), "bootstrap.servers");
  kt(`context add away --bootstrap-server ${other["bootstrap.servers"]}`);
  kt(`context add shop --bootstrap-server ${broker["bootstrap.servers"]}`);
  const own = await start("ui --port 0 --read-only".split(" "), "ui.url");
  const address = new URL(own["ui.url"]);
  await page.goto(`${address.origin}/c/away/topics`);
  await heading("This console needs its token");
  await audit("login");
  await field("Token").fill(address.searchParams.get("token"));
  await button("Open the console").click();
  await says("No topics yet");
  await other.stop();
  await heading("The cluster does not respond");
  await audit("away");
  await page.getByText("Cluster:").click({ force: true });
  await link("shop").click();
  await go("Topics");
  await link("orders").waitFor();
  assert.equal(await link("Create a topic").count(), 0);
  await own.stop();
  await says("this page is out of date");
});
