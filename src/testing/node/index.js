"use strict";

const { execFile } = require("node:child_process");
const { randomUUID } = require("node:crypto");
const { closeSync, existsSync, openSync, readFileSync } = require("node:fs");
const { delimiter, join } = require("node:path");
const { promisify } = require("node:util");
const { Lease } = require("./lease.js");

/** A running Kafka. index.d.ts describes its properties. */
class Kafka {
  #lease;
  #options;
  #control;
  #log;
  // The commands of `kt broker-ctl` that `reset` has to undo, such as "kill".
  #injected = new Set();
  #runningTests = 0;

  constructor(lease, options) {
    this.#options = options;
    this.#connect(lease);
  }

  #connect(lease) {
    const { nodes = 1, sasl = [] } = this.#options;
    const { started } = lease;
    this.#lease = lease;
    this.#control = started.control;
    this.#log = openSync(started.log);
    this.newLog();
    this.nodes = nodes;
    this.bootstrapServers = started.bootstrap_servers;
    this.clientConfig = started.client_config;
    this.tlsDir = started.tls_dir ?? undefined;
    this.schemaRegistryUrl = started.schema_registry ?? undefined;
    this.config = { brokers: this.bootstrapServers.split(",") };
    if (this.tlsDir) this.config.ssl = { ca: [readFileSync(join(this.tlsDir, "tls-ca.pem"), "utf8")] };
    const [user] = [sasl].flat();
    if (user) {
      const [mechanism, username, ...password] = user.split(":");
      this.config.sasl = { mechanism, username, password: password.join(":") };
    }
  }

  get env() {
    return this.#lease.variables();
  }

  async topic(name, { partitions = 1 } = {}) {
    const unique = `${name}-${randomUUID().slice(0, 8)}`;
    const size = ["--partitions", partitions, "--replication-factor", Math.min(this.nodes, 3)];
    await this.kt("topics", "--create", "--topic", unique, ...size);
    return unique;
  }

  kt(...words) {
    return this.ktWithInput("", ...words);
  }

  ktWithInput(input, ...words) {
    // What follows "--" is the command line of another program.
    const end = words.includes("--") ? words.indexOf("--") : words.length;
    return this.#output(words.toSpliced(end, 0, "--command-config", this.clientConfig), input);
  }

  async run(command) {
    if (!this.#control) throw new Error(`${command}: needs a Kafka with faults: true, because other tests may use this one`);
    return this.#output(["broker-ctl", command, "--control", this.#control], "");
  }

  async #output(words, input) {
    if (this.#control && words[0] === "broker-ctl") {
      const [verb] = words[1].trim().split(" ");
      if (verb !== "show" && verb !== "wait") this.#injected.add(verb);
    }

    try {
      const running = promisify(execFile)(binary(), words.map(String), { env: this.#lease.toolEnvironment(), maxBuffer: Infinity });
      // kt may exit without reading its input. Its exit code says whether that is an error.
      running.child.stdin.on("error", () => {}).end(input);
      return (await running).stdout;
    } catch (error) {
      throw new Error(`kt ${words.join(" ")}: ${(error.stderr || error.stdout || error.message).trim()}`);
    }
  }

  async reset() {
    if (this.#injected.has("step")) {
      await this.stop();
      this.#connect(await takeLease(this.#options));
    } else if (this.#injected.size > 0) {
      await this.run("heal");
      await this.run("restart");
      await this.run("wait in-sync");
    }

    this.#injected.clear();
  }

  /** For the runners' hooks. Faults that were injected before a test are no reason for a reset. */
  _testStarted() {
    if (this.#runningTests === 0) this.#injected.clear();
    this.#runningTests += 1;
  }

  /** For the runners' hooks. Tests may be nested or concurrent, so only the last one resets the cluster. */
  async _testEnded() {
    this.#runningTests -= 1;
    if (this.#runningTests === 0) await this.reset();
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
    if (this.#log !== undefined) closeSync(this.#log);
    this.#log = undefined;
    this.#injected.clear();
    await this.#lease.release();
  }

  [Symbol.asyncDispose]() {
    return this.stop();
  }
}

async function startKafka(options = {}) {
  const kafka = new Kafka(await takeLease(options), options);
  if (process.env.NODE_TEST_CONTEXT) {
    showLogOfFailedTests(kafka);
    if (options.faults) withFaults.add(kafka);
  }
  return kafka;
}

async function takeLease(options) {
  const { nodes = 1, tls, sasl = [], acls, faults, overrides = {}, topics = {}, schemaRegistry } = options;
  const dedicated = options.dedicated || faults;
  const words = ["broker", "--port", "0", "-o", "jsonl", "--shared", dedicated ? randomUUID() : testRun(), "--nodes", nodes];
  if (tls) words.push("--tls");
  if (acls) words.push("--acls");
  if (faults) words.push("--control", "127.0.0.1:0");
  for (const user of [sasl].flat()) words.push("--sasl", user);
  for (const [key, value] of Object.entries(overrides)) words.push("--override", `${key}=${value}`);
  for (const name of Object.keys(topics).sort()) words.push(`--topic=${name}:${topics[name]}:${Math.min(nodes, 3)}`);
  if (schemaRegistry) words.push("--schema-registry=0");

  const lease = await Lease.take([binary(), ...words]);
  if (!dedicated) await lease.keepForRun();
  return lease;
}

/** The name under which the processes of one test run share their Kafka. */
function testRun() {
  // Runners fork their workers, or spawn them like node:test. Worker threads have the runner's own process id.
  const isWorker = process.send || process.env.NODE_TEST_CONTEXT;
  return `node-${isWorker ? process.ppid : process.pid}`;
}

function showLogOfFailedTests(kafka) {
  const { after, afterEach, beforeEach } = require("node:test");
  const show = (test) => test.passed || kafka.showNewLog();
  beforeEach(() => void kafka.newLog());
  afterEach(show);
  // For the test that has started it, if one has.
  after(show);
}

// This hook is registered on import, because one that `startKafka` registers within a `before` hook never runs.
const withFaults = new Set();
if (process.env.NODE_TEST_CONTEXT) {
  require("node:test").beforeEach((test) => {
    for (const kafka of withFaults) {
      kafka._testStarted();
      test.after(() => kafka._testEnded());
    }
  });
}

function binary() {
  const suffix = process.platform === "win32" ? ".exe" : "";
  const own = [`kt-${process.platform}-${process.arch}${suffix}`, `kt${suffix}`].map((name) => join(__dirname, "bin", name)).find(existsSync);
  const onPath = () => process.env.PATH.split(delimiter).map((dir) => join(dir, `kt${suffix}`)).find(existsSync);
  // Only the packages of src/support/dist have this file. It finds the binary in the package for this platform.
  const locator = join(__dirname, "bin", "locate.cjs");
  const packaged = () => existsSync(locator) && require(locator).packagedBinary();
  const found = process.env.KT_BINARY || packaged() || own || onPath();
  if (!found) throw new Error("kt is missing: put it on the PATH, or set KT_BINARY to its path");
  return found;
}

module.exports = { startKafka };
