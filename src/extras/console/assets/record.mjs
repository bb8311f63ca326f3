// Opens a row of the records in place, and makes columns and filters of the fields that are clicked.

/** @param {HTMLTableRowElement} row */
async function toggle(row) {
  const opener = row.querySelector(".opener");
  const link = row.querySelector("a");
  if (!opener || !link) return;
  const wasOpen = opener.ariaExpanded === "true";
  opener.ariaExpanded = String(!wasOpen);
  if (wasOpen) return row.nextElementSibling?.remove();
  row.dispatchEvent(new Event("opened", { bubbles: true }));
  const detail = Object.assign(document.createElement("tr"), { className: "detail" });
  const cell = Object.assign(detail.insertCell(), { colSpan: row.cells.length, textContent: "Reading" });
  row.after(detail);
  try {
    const page = new DOMParser().parseFromString(await (await fetch(link.href)).text(), "text/html");
    const failure = page.querySelector("h1")?.textContent ?? "The record cannot be read.";
    cell.replaceChildren(page.querySelector(".record") ?? page.querySelector(".cause") ?? failure);
  } catch {
    cell.textContent = "The console does not respond.";
  }
}

/**
 * A link to the list, with one more field in its address.
 * @param {HTMLElement} leaf
 * @param {string} text
 * @param {string} name
 * @param {string} value
 */
function offer(leaf, text, name, value) {
  const list = leaf.closest("#results") ? "" : leaf.closest("[data-list]")?.getAttribute("data-list");
  const url = new URL(list ?? "", location.href);
  if (!url.searchParams.has(name, value)) url.searchParams.append(name, value);
  return Object.assign(document.createElement("a"), { className: "chip", href: url.href, textContent: text });
}

/** @param {HTMLElement} leaf */
function choose(leaf) {
  const wasOpen = leaf.ariaExpanded === "true";
  document.querySelector(".leaf[aria-expanded=true]")?.setAttribute("aria-expanded", "false");
  document.querySelector(".offers")?.remove();
  const { path, json } = leaf.dataset;
  if (wasOpen || !path) return;
  const offers = Object.assign(document.createElement("span"), { className: "offers" });
  offers.append(offer(leaf, "Show as a column", "column", path));
  if (json) offers.append(offer(leaf, "Only this value", "where", `${path}=${json}`), offer(leaf, "All but this", "where", `${path}!=${json}`));
  leaf.ariaExpanded = "true";
  leaf.after(offers);
}

export function browseRecords() {
  document.addEventListener("click", ({ target }) => {
    if (!(target instanceof Element) || target.closest("a")) return;
    const leaf = target.closest(".leaf");
    if (leaf instanceof HTMLElement) return choose(leaf);
    const row = target.closest("#results tr");
    const isSelecting = getSelection()?.isCollapsed === false && !target.closest(".opener");
    if (row instanceof HTMLTableRowElement && !isSelecting) void toggle(row);
  });
}
