// Writes docs/console.png: an embedded cluster in which a node has just been killed.

import { join } from "node:path";
import { commandsFor, launch, start } from "./support.mjs";

const broker = await start("broker --port 0 --nodes 3 --until-eof --ui=0 --topic orders:4:3 --topic payments:2:2".split(" "), "ui.url");
const kt = commandsFor(broker);
for (const [topic, count] of [["orders", 48_213], ["payments", 9_407]]) {
  kt(`produce ${topic} -K :`, Array.from({ length: count }, (_, n) => `customer-${n % 997}:{"id":${n}}\n`).join(""));
}
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1280, height: 690 } });
await page.goto(broker["ui.url"]);
await page.getByRole("link", { name: "Nodes" }).click();
await page.getByRole("button", { name: "Kill node 2" }).click();
await page.getByRole("button", { name: "Apply" }).click();
await page.getByRole("button", { name: "Restart node 2" }).blur();
await page.getByRole("cell", { name: "Leader", exact: true }).nth(5).waitFor();
await page.getByText("Controller", { exact: true }).waitFor();
await page.mouse.move(0, 0);
await page.screenshot({ path: join(process.env.ROOT, "docs/console.png") });
await browser.close();
await broker.stop();
