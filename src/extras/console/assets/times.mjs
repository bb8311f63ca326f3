// Shows times in UTC or in the browser's zone. A local time has its offset, so it can be pasted into a search or a command.

let isLocal = document.cookie.split("; ").includes("kt_zone=local");

/** @param {number} ms */
function format(ms) {
  const offsetMs = isLocal ? new Date(ms).getTimezoneOffset() * -60_000 : 0;
  const text = new Date(ms + offsetMs).toISOString().replace("T", " ").replace("Z", "");
  if (!isLocal) return text;

  const offset = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return `${text}${offsetMs < 0 ? "-" : "+"}${offset}`;
}

/** @param {ParentNode} root */
export function showTimes(root) {
  for (const time of root.querySelectorAll("time")) {
    const ms = Date.parse(time.dateTime);
    const whole = Number.isNaN(ms) ? time.dateTime : format(ms);
    const text = time.classList.contains("clock") ? whole.slice(11, 19) : whole;
    if (time.textContent !== text) time.textContent = text;
  }
}

export function offerLocalTime() {
  const button = document.getElementById("zone");
  const apply = () => {
    document.documentElement.toggleAttribute("data-local-time", isLocal);
    if (button) button.textContent = isLocal ? "Show UTC" : "Show local time";
    showTimes(document);
  };

  button?.addEventListener("click", () => {
    isLocal = !isLocal;
    document.cookie = `kt_zone=${isLocal ? "local" : "utc"}; Path=/; Max-Age=31536000; SameSite=Lax`;
    apply();
  });

  // Search results, opened records and histograms arrive later.
  new MutationObserver(() => isLocal && showTimes(document)).observe(document.body, { childList: true, subtree: true });
  apply();
}
