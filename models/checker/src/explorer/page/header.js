// The header: the choice of a model and an instance, and the links that export the run.

import { $, attempt, fill, h } from "./dom.js";
import { visit } from "./navigation.js";
import { ask, recording, runUrl } from "./source.js";
import { page, subscribe } from "./store.js";

const modelChoice = /** @type {HTMLSelectElement} */ ($("model"));
const subjectChoice = /** @type {HTMLSelectElement} */ ($("subject"));

/** @type {Promise<ListedModel[]> | undefined} */
let catalogue;

/**
 * @param {string} value
 * @param {string} text
 * @param {boolean} selected
 */
const option = (value, text, selected) => h("option", { value, selected }, text);

async function showChoices() {
  /** @type {ListedModel[]} */
  const models = await (catalogue ??= ask("/api/models"));
  const { model, instance, mutant } = page.subject.about;
  const listed = models.find((it) => it.model === model);
  const { instances = [], mutants = [] } = listed ?? {};
  fill(modelChoice, !listed && option("", model, true), models.map((it) => option(it.model, it.model, it === listed)));
  const isListed = mutant || instances.some((it) => it.instance === instance);
  fill(subjectChoice,
    h("optgroup", { label: "instances" },
      !isListed && option("", instance, true),
      instances.map((it) => option(`instance=${encodeURIComponent(it.instance)}`, `${it.instance}: ${it.summary}`, !mutant && it.instance === instance))),
    h("optgroup", { label: "mutants" },
      mutants.map((it) => option(`mutant=${encodeURIComponent(it.mutant)}`, `${it.mutant}: ${it.summary}`, it.mutant === mutant?.mutant))));
}

function showSubject() {
  const { model, instance, summary, mutant } = page.subject.about;
  const name = `${model}, ${mutant ? `mutant ${mutant.mutant}` : instance}`;
  document.title = `${name} – Explorer`;
  fill($("name"), name);
  // The name lists any changed parameters, and the summary may then be false.
  fill($("about"), mutant ? `Bug: ${mutant.summary}. Instance: ${instance}.` : !instance.includes("=") && summary);
  if (!recording) attempt(showChoices)();
}

function showLinks() {
  const selection = page.selection ?? "";
  $("stateright").setAttribute("href", `/stateright/?${selection}#/steps/${page.numbers.join("/")}`);
  $("itf").setAttribute("href", runUrl("itf", selection, page));
}

if (recording) {
  fill($("brand"), "Back to the report");
  $("brand").setAttribute("href", recording.back);
}
modelChoice.onchange = () => modelChoice.value && visit(`?model=${encodeURIComponent(modelChoice.value)}`);
subjectChoice.onchange = () => subjectChoice.value && visit(`?model=${encodeURIComponent(page.subject.about.model)}&${subjectChoice.value}`);
subscribe("subject", showSubject);
subscribe("run", showLinks);
