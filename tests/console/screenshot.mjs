// Writes docs/console.png: the records of the demo, with one of them open. With SHOTS=DIR, also each page in light and dark.

import { join } from "node:path";
import { launch, start } from "./support.mjs";

const PAGES = [
  "overview", "nodes", "brokers", "broker?id=1", "topics", "topics/unused", "topics/create", "topic?topic=orders", "records?topic=clicks",
  "record?topic=orders&partition=0&offset=3", "record/history?topic=clicks&partition=0&offset=3", "records/produce?topic=orders",
  "topic/analysis?topic=clicks", "topic/dead-letters?topic=orders.dlq", "groups", "group?group=billing", "query?sql=select+*+from+orders+limit+20",
  "schemas", "subject?subject=orders-value", "schemas/register?subject=orders-value", "connectors", "acls", "reassignments", "journal",
];

const broker = await start("broker --port 0 --nodes 3 --until-eof --ui=0 --schema-registry=0 --demo".split(" "), "ui.url");
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
const open = (path) => page.goto(new URL(`/c/embedded/${path}`, broker["ui.url"]).href, { waitUntil: path === "nodes" ? "load" : "networkidle" });
await page.goto(broker["ui.url"]);
await open("records?topic=orders&column=value.status");
await page.getByRole("table", { name: "Records" }).getByRole("button").nth(1).click();
await page.getByRole("group", { name: "Value" }).getByRole("button", { name: "status" }).click();
await page.evaluate(() => scrollTo(0, 0));
await page.screenshot({ path: join(process.env.ROOT, "docs/console.png") });
for (const path of process.env.SHOTS ? PAGES.toReversed() : []) {
  await open(path);
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(process.env.SHOTS, `${path.split("?")[0].replace("/", "-")}-${colorScheme}.png`) });
  }
}
await browser.close();
await broker.stop();
