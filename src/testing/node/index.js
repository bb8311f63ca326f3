"use strict";

const { execFile, spawn } = require("node:child_process");
const { randomUUID } = require("node:crypto");
const { closeSync, existsSync, openSync, readFileSync } = require("node:fs");
const { delimiter, join } = require("node:path");
const { promisify } = require("node:util");

/** A running Kafka. index.d.ts describes its properties. */
class Kafka {
  #child;
  #control;
  #log;

  constructor(child, started, { nodes = 1, sasl = [] }) {
    this.#child = child;
    this.#control = started.control;
    this.#log = openSync(started.log);
    this.newLog();
    this.nodes = nodes;
    this.bootstrapServers = started.bootstrap_servers;
    this.clientConfig = started.client_config;
    this.tlsDir = started.tls_dir ?? undefined;
    this.config = { brokers: this.bootstrapServers.split(",") };
    if (this.tlsDir) this.config.ssl = { ca: [readFileSync(join(this.tlsDir, "tls-ca.pem"), "utf8")] };
    const [user] = [sasl].flat();
    if (user) {
      const [mechanism, username, ...password] = user.split(":");
      this.config.sasl = { mechanism, username, password: password.join(":") };
    }
  }

  async topic(name, { partitions = 1 } = {}) {
    const unique = `${name}-${randomUUID().slice(0, 8)}`;
    const size = ["--partitions", partitions, "--replication-factor", Math.min(this.nodes, 3)];
    await this.kt("topics", "--create", "--topic", unique, ...size);
    return unique;
  }

  kt(...words) {
    return output(...words, "--command-config", this.clientConfig);
  }

  async run(command) {
    if (!this.#control) throw new Error(`${command}: needs a Kafka with faults: true, because other tests may use this one`);
    return output("broker-ctl", command, "--control", this.#control);
  }

  /** Returns what the brokers have logged since the last call. */
  newLog() {
    return this.#log === undefined ? "" : readFileSync(this.#log, "utf8");
  }

  /** Prints it, if there is any. */
  showNewLog() {
    const text = this.newLog();
    if (text) console.error(`Kafka's log:\n${text}`);
  }

  async stop() {
    const { exitCode, signalCode } = this.#child;
    if (exitCode !== null || signalCode !== null) return;
    const ended = new Promise((resolve) => this.#child.once("exit", resolve));
    this.#child.ref();
    this.#child.stdin.end();
    await ended;
    closeSync(this.#log);
    this.#log = undefined;
  }

  [Symbol.asyncDispose]() {
    return this.stop();
  }
}

async function startKafka(options = {}) {
  const { nodes = 1, tls, sasl = [], acls, faults, overrides = {} } = options;
  const words = ["broker", "--port", "0", "-o", "jsonl", "--shared", faults ? randomUUID() : testRun(), "--nodes", nodes];
  if (tls) words.push("--tls");
  if (acls) words.push("--acls");
  if (faults) words.push("--control", "127.0.0.1:0");
  for (const user of [sasl].flat()) words.push("--sasl", user);
  for (const [key, value] of Object.entries(overrides)) words.push("--override", `${key}=${value}`);
  // Kafka runs until its standard input closes, which happens even if this process is killed. It is detached because
  // Ctrl-C must not end it before the tests have cleaned up.
  const child = spawn(binary(), words, { detached: true });
  const started = await firstLine(child);
  // The process may end without stopping it.
  for (const handle of [child, ...child.stdio]) handle.unref();
  const kafka = new Kafka(child, JSON.parse(started), options);
  if (process.env.NODE_TEST_CONTEXT) showLogOfFailedTests(kafka);
  return kafka;
}

/** The name under which the processes of one test run share their Kafka. */
function testRun() {
  // Runners fork their workers, or spawn them like node:test. Worker threads have the runner's own process id.
  const isWorker = process.send || process.env.NODE_TEST_CONTEXT;
  return `node-${isWorker ? process.ppid : process.pid}`;
}

function firstLine(child) {
  return new Promise((resolve, reject) => {
    let line = "";
    let reason = "";
    child.stdout.on("data", (text) => (line += text).endsWith("\n") && resolve(line));
    child.stderr.on("data", (text) => (reason += text));
    child.on("error", reject);
    child.on("close", () => reject(new Error(`Kafka did not start: ${reason.trim()}`)));
  });
}

function showLogOfFailedTests(kafka) {
  const { after, afterEach, beforeEach } = require("node:test");
  const show = (test) => test.passed || kafka.showNewLog();
  beforeEach(() => void kafka.newLog());
  afterEach(show);
  // For the test that has started it, if one has.
  after(show);
}

async function output(...words) {
  try {
    return (await promisify(execFile)(binary(), words.map(String))).stdout;
  } catch (error) {
    throw new Error(`kt ${words.join(" ")}: ${(error.stderr || error.stdout || error.message).trim()}`);
  }
}

function binary() {
  const suffix = process.platform === "win32" ? ".exe" : "";
  const own = [`kt-${process.platform}-${process.arch}${suffix}`, `kt${suffix}`].map((name) => join(__dirname, "bin", name)).find(existsSync);
  const onPath = () => process.env.PATH.split(delimiter).map((dir) => join(dir, `kt${suffix}`)).find(existsSync);
  const found = process.env.KT_BINARY || own || onPath();
  if (!found) throw new Error("kt is missing: put it on the PATH, or set KT_BINARY to its path");
  return found;
}

module.exports = { startKafka };
