// The dialog that changes the model's parameters. The changes become part of the URL.

import { $, fill, h } from "./dom.js";
import { visit } from "./navigation.js";
import { apiUrl, ask } from "./source.js";
import { page, subscribe } from "./store.js";

const dialog = /** @type {HTMLDialogElement} */ ($("parameters-dialog"));
const form = /** @type {HTMLFormElement} */ ($("parameters-form"));

/** @param {Parameter} parameter */
function field({ flag, help, value, choices }) {
  const attributes = { name: flag, id: `parameter${flag}`, "aria-describedby": `help${flag}` };
  const options = typeof value === "boolean" ? ["true", "false"] : value == null && choices.length ? ["", ...choices] : choices;
  const input = options.length
    ? h("select", attributes, options.map((option) => h("option", { selected: option === String(value) }, option)))
    : h("input", { ...attributes, type: typeof value === "number" ? "number" : "text", step: typeof value === "number" && "any", value: `${value ?? ""}` });
  return h("div", {}, h("label", { for: attributes.id }, flag.slice(2)), input, h("p", { id: `help${flag}`, class: "why" }, help));
}

function openParameters() {
  fill($("parameters"), page.parameters?.all.map(field));
  fill($("parameters-error"));
  dialog.showModal();
}

/** An invalid combination leaves the dialog open, with the user's input and the server's reason. */
async function apply() {
  const [query, values] = [new URLSearchParams(page.parameters?.query), new FormData(form)];
  for (const { flag, value } of page.parameters?.all ?? []) {
    const wanted = String(values.get(flag));
    if (wanted !== `${value ?? ""}`) query.set(flag, wanted);
  }
  if (`${query}` === `${new URLSearchParams(page.parameters?.query)}`) return dialog.close();
  await ask(apiUrl("subject", `${query}`)).then(() => visit(`?${query}`), (error) => fill($("parameters-error"), error.message));
}

function reset() {
  const names = [...new URLSearchParams(page.parameters?.query)].filter(([key]) => !key.startsWith("--"));
  visit(`?${new URLSearchParams(names)}`);
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  apply();
});
$("show-parameters").onclick = openParameters;
$("reset-parameters").onclick = reset;
subscribe("subject", () => ($("show-parameters").hidden = !page.parameters?.all.length));
subscribe("user", () => dialog.close());
