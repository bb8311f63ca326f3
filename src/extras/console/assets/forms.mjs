// Keeps what is typed into a form with its entry in the browser's history, and fills in examples.

/** The settings of connectors have secrets, and browsers save their history. */
const KEPT = "form.change :is(input:not([type]), textarea:not(#settings)):not([data-secrets] *)";

/** @returns {(HTMLInputElement | HTMLTextAreaElement)[]} */
function fields() {
  return [...document.querySelectorAll(KEPT)].filter((field) => field instanceof HTMLInputElement || field instanceof HTMLTextAreaElement);
}

function save() {
  if (fields().length > 0) history.replaceState({ draft: Object.fromEntries(fields().map(({ name, value }) => [name, value])) }, "");
}

/** @param {HTMLElement} button */
function fill(button) {
  const field = fields().find(({ name }) => name === button.dataset.fill);
  field?.focus();
  field?.select();
  // Unlike setting the value, this can be undone.
  document.execCommand("insertText", false, button.dataset.text);
  save();
}

/** The server does not send secrets back, so a connector's JSON is checked before it is submitted. */
export function checkJson() {
  const settings = document.getElementById("settings");
  if (!(settings instanceof HTMLTextAreaElement)) return;

  settings.addEventListener("input", () => {
    try {
      if (settings.value.trimStart().startsWith("{")) JSON.parse(settings.value);
      settings.setCustomValidity("");
    } catch (error) {
      settings.setCustomValidity(String(error));
    }
  });
}

export function keepDrafts() {
  for (const field of fields()) field.value = history.state?.draft?.[field.name] ?? field.value;
  document.addEventListener("change", save);
  addEventListener("beforeunload", save);
  document.addEventListener("click", ({ target }) => {
    if (target instanceof HTMLElement && target.dataset.fill) fill(target);
  });
}
