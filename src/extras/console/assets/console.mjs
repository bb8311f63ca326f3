// What every page has: the theme, the copy button, and the keys.

import { reportFailedExports } from "./export.mjs";
import { checkJson, keepDrafts } from "./forms.mjs";
import { showHistogram } from "./histogram.mjs";
import { keepFresh } from "./live.mjs";
import { browseRecords } from "./record.mjs";
import { search } from "./search.mjs";
import { offerLocalTime } from "./times.mjs";

function switchTheme() {
  const root = document.documentElement;
  const isDark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = isDark ? "light" : "dark";
  document.cookie = `kt_theme=${root.dataset.theme}; Path=/; Max-Age=31536000; SameSite=Lax`;
}

/**
 * Copies the JSON string in a button's attribute, or else the text before the button.
 * @param {Element} button
 */
async function copy(button) {
  const given = button.getAttribute("data-copy");
  const text = given ? JSON.parse(given) : (button.previousElementSibling?.textContent ?? "");
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // Only HTTPS and localhost have that.
    const field = Object.assign(document.createElement("textarea"), { className: "unseen", value: text });
    button.after(field);
    field.select();
    const isCopied = document.execCommand("copy");
    field.remove();
    if (!isCopied) return;
  }
  const label = button.textContent;
  button.textContent = "Copied";
  if (label !== "Copied") setTimeout(() => (button.textContent = label), 1500);
}

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof Element)) return;
  if (target.id === "theme") switchTheme();
  if (target.hasAttribute("data-copy")) void copy(target);
});

document.addEventListener("keydown", (event) => {
  const isTyping = event.target instanceof Element && event.target.matches("input, textarea, select");
  const filter = document.querySelector("[role=search] input:not([type=hidden])");
  if (event.key === "/" && !isTyping && filter instanceof HTMLElement) {
    event.preventDefault();
    filter.focus();
  }
  const form = event.target instanceof Element && event.target.closest("[data-submit-keys]");
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && form instanceof HTMLFormElement) form.requestSubmit();
});

// An answer that takes a while. Going back shows the button as it was.
document.addEventListener("submit", ({ target }) => {
  const button = target instanceof Element && target.querySelector("[data-busy]");
  if (!button) return;
  const text = button.textContent;
  button.textContent = button.getAttribute("data-busy");
  addEventListener("pagehide", () => (button.textContent = text), { once: true });
});

// Empty fields would clutter the address.
document.addEventListener("formdata", (event) => {
  if (!(event instanceof FormDataEvent && event.target instanceof HTMLFormElement) || event.target.method !== "get") return;
  for (const [name, value] of [...event.formData]) if (value === "") event.formData.delete(name);
});

// On a narrow screen, the navigation scrolls sideways.
const current = document.querySelector(".side [aria-current]");
if (current instanceof HTMLElement) current.parentElement?.scrollTo(current.offsetLeft - 120, 0);
keepFresh();
keepDrafts();
checkJson();
offerLocalTime();
browseRecords();
reportFailedExports();
const histogram = document.getElementById("histogram");
if (histogram) void showHistogram(histogram);
const results = document.getElementById("results");
if (results) search(results);
