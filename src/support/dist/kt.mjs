#!/usr/bin/env node
// The command of the npm package: runs the binary for this machine.
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { packagedBinary, platform } from "./locate.cjs";

const binary = packagedBinary();
if (!binary) {
  console.error(`kt-kafka has no binary for this machine: the package kt-kafka-${platform} is not installed.`);
  console.error("If kt supports this platform, run `npm install --include=optional`.");
  process.exit(1);
}

const isWindows = process.platform === "win32";
const child = spawn(binary, process.argv.slice(2), { stdio: "inherit" });

// A terminal sends Ctrl-C to both processes, and a second one would keep kt from finishing its work.
process.on("SIGINT", () => isWindows || process.stderr.isTTY || child.kill("SIGINT"));
/** @type {NodeJS.Signals[]} */
const passedOn = isWindows ? ["SIGTERM"] : ["SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"];
for (const signal of passedOn) process.on(signal, () => child.kill(signal));

child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
child.on("error", (error) => {
  console.error(`cannot run ${binary}: ${error.message}`);
  process.exit(1);
});
