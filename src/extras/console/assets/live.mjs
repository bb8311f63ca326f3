// Keeps a page up to date: asks the server for it again, and changes only what differs, so that focus, scrolling and
// typing are not disturbed.

import { showTimes } from "./times.mjs";

/**
 * @param {Node} old
 * @param {Node} fresh
 */
function morph(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (!(old instanceof Element && fresh instanceof Element) || old.tagName !== fresh.tagName) {
    old.parentNode?.replaceChild(fresh, old);
    return;
  }
  // These are the user's.
  if (old.matches("input:not([type=hidden]), [data-copy]")) return;
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const [olds, freshes] = [[...old.childNodes], [...fresh.childNodes]];
  olds.slice(freshes.length).forEach((node) => node.remove());
  freshes.forEach((node, n) => (n < olds.length ? morph(olds[n], node) : old.append(node)));
}

const REQUEST_LIMIT_MS = 60_000;

const main = document.querySelector("main");
let asking = new AbortController();
let timer = 0;

function schedule() {
  clearTimeout(timer);
  const interval = Number(main?.dataset.refresh);
  if (!interval) return;
  timer = window.setTimeout(() => {
    const isSelecting = getSelection()?.isCollapsed === false;
    if (document.hidden || isSelecting) schedule();
    else void refresh();
  }, interval);
}

/** @param {string} text */
function tell(text) {
  const banner = document.getElementById("offline");
  if (banner && banner.textContent !== text) banner.textContent = text;
}

async function refresh() {
  clearTimeout(timer);
  asking.abort();
  const { signal } = (asking = new AbortController());
  try {
    const response = await fetch(location.href, { signal: AbortSignal.any([signal, AbortSignal.timeout(REQUEST_LIMIT_MS)]) });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const fresh = page.querySelector("main");
    if (response.status === 401 || fresh?.querySelector("#results")) return location.reload();
    if (!main || signal.aborted) return;

    // A proxy's error page can have any status, and a <main> of its own.
    const isFromConsole = page.querySelector('link[href*="/assets/console.css"]');
    if (!fresh || !isFromConsole) throw new Error(`HTTP ${response.status}`);

    document.title = page.title;
    // A filter of the page that failed must not survive into one that works, nor the other way round.
    if (main.dataset.status !== fresh.dataset.status) main.replaceChildren();
    showTimes(fresh);
    morph(main, fresh);
    tell("");
  } catch {
    if (signal.aborted) return;
    tell("The console does not respond, so this page is out of date.");
  }
  schedule();
}

/**
 * @param {HTMLFormElement} form
 * @returns {URLSearchParams}
 */
function fields(form) {
  return new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
}

export function keepFresh() {
  document.addEventListener("input", ({ target }) => {
    const form = target instanceof HTMLInputElement ? target.form : null;
    if (!form?.hasAttribute("data-filter")) return;
    const query = fields(form).toString();
    history.replaceState(null, "", query ? `?${query}` : location.pathname);
    asking.abort();
    clearTimeout(timer);
    timer = window.setTimeout(() => void refresh(), 80);
  });
  schedule();
}
