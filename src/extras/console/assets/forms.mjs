// Keeps what is typed into a form with its entry in the browser's history, and fills in examples.

/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Field */

/** The settings of connectors have secrets, and browsers save their history. A harm is accepted anew each time. */
const KEPT =
  "form.change :is(input:not([type]), input[type=checkbox]:not([name=accept]), select, textarea:not(#settings)):not([data-secrets] *)";

function fields() {
  return /** @type {Field[]} */ ([...document.querySelectorAll(KEPT)]);
}

/**
 * What the user has entered, or `undefined` if the field is as the server has sent it. After a reload, such a field
 * must show the cluster's new value, or else the form would change that back.
 * @param {Field} field
 */
function editOf(field) {
  if (field instanceof HTMLSelectElement) {
    const sent = [...field.options].find((option) => option.defaultSelected) ?? field.options[0];
    return field.value === sent?.value ? undefined : field.value;
  }
  if (field instanceof HTMLInputElement && field.type === "checkbox") {
    return field.checked === field.defaultChecked ? undefined : field.checked;
  }
  return field.value === field.defaultValue ? undefined : field.value;
}

function save() {
  if (fields().length === 0) return;

  const edits = fields().map((field) => [field.name, editOf(field)]);
  history.replaceState({ edits: Object.fromEntries(edits) }, "");
}

/** @param {Field} field */
function restore(field) {
  const edit = history.state?.edits?.[field.name];
  if (edit === undefined) return;

  if (field instanceof HTMLInputElement && field.type === "checkbox") field.checked = edit;
  else field.value = edit;
  field.closest("details")?.setAttribute("open", "");
}

/** @param {HTMLElement} button */
function fill(button) {
  const field = fields().find(({ name }) => name === button.dataset.fill);
  if (!field || field instanceof HTMLSelectElement) return;

  field.focus();
  field.select();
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
  fields().forEach(restore);
  document.addEventListener("change", save);
  addEventListener("beforeunload", save);
  document.addEventListener("click", ({ target }) => {
    if (target instanceof HTMLElement && target.dataset.fill) fill(target);
  });
}
