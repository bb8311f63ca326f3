// Starts kt and Chromium for the journeys, the screenshot and the measurement.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const home = mkdtempSync(join(tmpdir(), "kt-console-"));
const env = { PATH: process.env.PATH, HOME: home };
const children = [];

process.on("exit", () => {
  children.forEach((child) => child.kill("SIGKILL"));
  rmSync(home, { recursive: true, force: true });
});

/** Starts kt, and returns the `key=value` lines that it prints, up to that of `last`. */
export async function start(words, last) {
  const child = spawn(process.env.KT, words, { env: { ...env, TMPDIR: home }, stdio: ["pipe", "pipe", "ignore"] });
  children.push(child);
  const stop = () => (child.kill("SIGKILL") ? once(child, "exit") : null);
  const printed = { child, stop };
  if (!last) return printed;
  for await (const line of createInterface({ input: child.stdout })) {
    const [, key, value] = line.match(/^([^=]*)=(.*)/);
    printed[key] = value;
    if (key === last) return printed;
  }
  throw new Error(`kt ${words.join(" ")} has ended`);
}

/** Returns a function that runs kt against a broker that `start` has started. */
export function commandsFor(broker) {
  const own = { KT_BOOTSTRAP_SERVER: broker["bootstrap.servers"], SCHEMA_REGISTRY_URL: broker["schema.registry.url"] ?? "" };
  const options = { env: { ...env, ...own }, cwd: home, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 };
  return (words, input) => execFileSync(process.env.KT, Array.isArray(words) ? words : words.split(" "), { ...options, input });
}

/** A browser that can reach nothing but this machine. */
export function launch() {
  const args = ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"];
  return chromium.launch({ executablePath: process.env.CHROMIUM, args });
}

/** No violations in the light on a desktop, nor in the dark on a phone, where the page must not be wider than the screen. */
export async function auditPage(page, name) {
  await page.waitForLoadState();
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [["dark", 390], ["light", 1280]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
    assert.deepEqual(violations.map(({ id, nodes }) => `${name}, ${colorScheme}: ${id}: ${nodes[0].html}`), []);
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width, `${name} is too wide for ${width}`);
    if (process.env.SHOTS) await page.screenshot({ path: join(process.env.SHOTS, `${name}-${width}.png`) });
  }
}
