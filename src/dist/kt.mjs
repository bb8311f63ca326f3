#!/usr/bin/env node
// The command of the npm package: runs the binary for this machine.
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";

const isWindows = process.platform === "win32";
const name = `kt-${process.platform}-${process.arch}${isWindows ? ".exe" : ""}`;
const child = spawn(fileURLToPath(new URL(name, import.meta.url)), process.argv.slice(2), { stdio: "inherit" });

// A terminal sends Ctrl-C to both processes, and a second one would keep kt from finishing its work.
process.on("SIGINT", () => isWindows || process.stderr.isTTY || child.kill("SIGINT"));
process.on("SIGTERM", () => child.kill("SIGTERM"));
child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
child.on("error", (error) => {
  console.error(`cannot run ${name} of this package: ${error.message}`);
  process.exit(1);
});
