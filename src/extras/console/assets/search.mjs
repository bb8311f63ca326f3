// Shows the records that the server finds, with the progress of the search. It can be stopped and continued.

/**
 * An event of the server. The rows are HTML that its templates have escaped.
 * @typedef {object} Update
 * @property {string[]} rows
 * @property {number} read
 * @property {number} left
 * @property {number} skipped
 * @property {string | null} outage
 * @property {string | null} rest
 * @property {string[]} notes
 * @property {string[]} fields
 * @property {string | null} error
 * @property {boolean} done
 */

/**
 * @param {number} n
 * @param {string} one
 * @param {string} many
 */
const count = (n, one, many) => `${n.toLocaleString("en")} ${n === 1 ? one : many}`;

/**
 * Lets the search box complete these names.
 * @param {string[]} fields
 */
function offer(fields) {
  const list = document.querySelector("datalist");
  const known = new Set([...(list?.options ?? [])].map(({ value }) => value));
  const unknown = fields.map((field) => `${field}=`).filter((text) => !known.has(text));
  list?.append(...unknown.map((text) => new Option(text, text)));
}

const OUT_OF_ORDER =
  "The timestamps in this topic do not follow its offsets. The rows are sorted by time, but records that are not read yet can belong among them.";

/** @param {Element} row */
const timeOf = (row) => row.querySelector(":scope > td.time time")?.getAttribute("datetime");

/**
 * Adds a row at its place in time, and returns whether that is the end. Partitions are read in the order of their offsets.
 * @param {HTMLTableSectionElement} rows
 * @param {string} html
 * @param {boolean} isOldestFirst
 */
function insertByTime(rows, html, isOldestFirst) {
  rows.insertAdjacentHTML("beforeend", html);
  const added = rows.lastElementChild;
  const time = added && timeOf(added);
  if (!time) return true;

  let successor = null;
  for (let row = added.previousElementSibling; row; row = row.previousElementSibling) {
    const other = timeOf(row);
    if (!other) continue;
    if (isOldestFirst ? other <= time : other >= time) break;
    successor = row;
  }

  successor?.before(added);
  return !successor;
}

/** @param {HTMLElement} results */
export function search(results) {
  const bar = results.querySelector("progress");
  const status = results.querySelector("[role=status]");
  const button = results.querySelector("button");
  const rows = results.querySelector("tbody");
  const notices = results.querySelector(".notices");
  if (!bar || !status || !button || !rows || !notices) return;
  const isLive = results.hasAttribute("data-live");
  const maxLiveRows = Number(results.dataset.live);
  const isOldestFirst = results.hasAttribute("data-oldest-first");
  /** @type {string | null} */
  let outage = null;
  /** @type {EventSource | null} */
  let source = null;
  /** @type {string | null} */
  let rest = null;
  let [found, read, left, skipped, hasFailed] = [0, 0, 0, 0, false];

  const show = () => {
    const isOver = !source && rest === "";
    const matches = count(found, "record", "records");
    if (isLive) {
      const state = source ? (outage ?? "Live") : "Paused";
      const kept = found + skipped > maxLiveRows ? `, of which the newest ${maxLiveRows} are shown` : "";
      status.textContent = source && rest === null ? "Connecting" : `${state}: ${count(found + skipped, "record", "records")}${kept}`;
    } else if (source) {
      status.textContent = `Searching: ${matches} in ${read.toLocaleString("en")} of ${count(read + left, "offset", "offsets")}`;
    } else {
      status.textContent = isOver ? `${matches}, and there are no more` : `${matches} so far`;
    }
    if (isLive || (source && rest === null)) bar.removeAttribute("value");
    else bar.value = isOver ? 1 : read / Math.max(read + left, 1);
    bar.hidden = isLive && !source;
    button.textContent = source ? "Stop" : "Continue";
    button.hidden = isOver;
    const isEmpty = isOver && found === 0 && !hasFailed;
    results.querySelector(".nothing")?.toggleAttribute("hidden", !isEmpty);
    results.querySelector(".scroll")?.toggleAttribute("hidden", isEmpty);
  };

  /**
   * @param {string} text
   * @param {"warn" | "bad"} tone
   */
  const note = (text, tone) => {
    hasFailed = true;
    const line = Object.assign(document.createElement("p"), { className: `notice ${tone}`, textContent: text });
    line.setAttribute("role", "alert");
    if (![...notices.children].some((other) => other.textContent === text)) notices.append(line);
  };

  const stop = () => {
    source?.close();
    source = null;
    show();
  };

  /** @param {Update} update */
  const take = (update) => {
    if (isLive) {
      rows.insertAdjacentHTML("afterbegin", update.rows.toReversed().join(""));
      while (rows.rows.length > maxLiveRows) rows.deleteRow(-1);
    } else {
      const inOrder = update.rows.map((html) => insertByTime(rows, html, isOldestFirst));
      if (inOrder.includes(false)) note(OUT_OF_ORDER, "warn");
    }
    offer(update.fields);
    found += update.rows.length;
    skipped += update.skipped;
    read += update.read;
    left = update.left;
    outage = update.outage;
    rest = update.rest ?? rest;
    update.notes.forEach((text) => note(text, "warn"));
    if (update.error) note(update.error, "bad");
    if (update.done) stop();
    else show();
  };

  const start = () => {
    const url = new URL(results.dataset.events ?? "", location.href);
    if (rest) url.searchParams.set("rest", rest);
    notices.querySelectorAll(".bad").forEach((line) => line.remove());
    source = new EventSource(url);
    source.onmessage = ({ data }) => take(JSON.parse(data));
    // The browser would start again from the same place, and repeat rows.
    source.onerror = () => {
      note("The search was cut off: the console or its cluster does not respond.", "bad");
      stop();
    };
    show();
  };

  button.addEventListener("click", () => (source ? stop() : start()));
  // New rows would push the open one away.
  results.addEventListener("opened", () => isLive && stop());
  // A browser has only six connections for a server, so hidden tabs give theirs back.
  let wasRunning = false;
  document.addEventListener("visibilitychange", () => {
    if (isLive && document.hidden && source) {
      wasRunning = true;
      stop();
    } else if (!document.hidden && wasRunning) {
      wasRunning = false;
      start();
    }
  });
  start();
}
