// The dialog that changes the model's parameters. The changes become part of the URL.

import { $, fill, h } from "./dom.js";
import { visit } from "./navigation.js";
import { apiUrl, ask } from "./source.js";
import { announce, page, subscribe } from "./store.js";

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

/** The first group is open, and so is each group with a parameter that the URL changes. */
function groups() {
  const [all, query] = [page.parameters?.all ?? [], new URLSearchParams(page.parameters?.query)];
  const names = [...new Set(all.map(({ group }) => group))];
  return names.map((name, place) => {
    const members = all.filter(({ group }) => group === name);
    const fields = h("div", { class: "fields" }, members.map(field));
    if (names.length === 1) return fields;
    const open = place === 0 || members.some(({ flag }) => query.has(flag));
    const summary = h("summary", {}, h("b", {}, name ?? "Other parameters"), " ", h("span", { class: "why" }, members.map(({ flag }) => flag.slice(2)).join(", ")));
    return h("details", { open }, summary, fields);
  });
}

function openParameters() {
  announce("user");
  fill($("parameters"), groups());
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
