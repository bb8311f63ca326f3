// Says why an export has failed. The browser itself only shows a cancelled download.

const POLL_INTERVAL_MS = 500;
/** An export that the console has not heard of after this many polls has not reached it. */
const MAX_UNKNOWN_POLLS = 20;

/**
 * Waits for the end of an export, and returns the reason if it has failed.
 * @param {URL} url
 * @returns {Promise<string | null>}
 */
async function failureOf(url) {
  for (let unknownPolls = 0; unknownPolls < MAX_UNKNOWN_POLLS; ) {
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));

    /** @type {{ state: "running" | "done" | "failed", reason?: string } | null} */
    const outcome = await fetch(url)
      .then((response) => response.json())
      .catch(() => null);

    if (!outcome) unknownPolls += 1;
    else if (outcome.state !== "running") return outcome.reason ?? null;
  }
  return "The console does not respond, or has refused it.";
}

/** @param {HTMLAnchorElement} link */
async function follow(link) {
  const attempt = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const download = new URL(link.href);
  const outcome = new URL(link.dataset.outcome ?? "", location.href);
  download.searchParams.set("attempt", attempt);
  outcome.searchParams.set("attempt", attempt);

  // The browser reads the address after the listeners of the click have run.
  link.href = download.href;
  document.getElementById("export-failure")?.remove();

  const reason = await failureOf(outcome);
  if (reason === null) return;

  const notice = Object.assign(document.createElement("p"), { id: "export-failure", className: "notice bad" });
  notice.setAttribute("role", "alert");
  notice.textContent = `The export has failed: ${reason}`;
  document.getElementById("results")?.before(notice);
}

export function reportFailedExports() {
  const link = document.querySelector("a[data-outcome]");
  if (link instanceof HTMLAnchorElement) link.addEventListener("click", () => void follow(link));
}
