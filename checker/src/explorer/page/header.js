// The header: the choice of a model and an instance, and the links that export the run.

import { fragmentOf } from "./address.js";
import { $, attempt, fill, h } from "./dom.js";
import { showGuide } from "./findings.js";
import { visit } from "./navigation.js";
import { apiUrl, ask, runUrl } from "./source.js";
import { page, subscribe } from "./store.js";

const modelChoice = /** @type {HTMLSelectElement} */ ($("model"));
const subjectChoice = /** @type {HTMLSelectElement} */ ($("subject"));

/** @type {Card[]} */
let cards = [];

/**
 * @param {string} value
 * @param {string} text
 * @param {boolean} selected
 */
const option = (value, text, selected) => h("option", { value, selected }, text);

async function showChoices() {
  const { about } = page.subject;
  const { model, instance, mutant } = about;
  if (!cards.length) ({ cards } = await ask("/api/front"));
  // Without other models, there is no front page.
  if (!cards.length) $("brand").setAttribute("href", "#/steps/0");
  for (const choice of [modelChoice, subjectChoice]) choice.parentElement?.toggleAttribute("hidden", !cards.length);
  const isKnown = cards.some((it) => it.model === model);
  /** @type {(ListedModel | undefined)[]} */
  const [listed] = isKnown ? await ask(apiUrl("models", "", { model })) : [];
  if (about !== page.subject.about) return;
  const { instances = [], mutants = [], sections = { headline: [], other: [] } } = listed ?? {};
  fill(modelChoice, !isKnown && option("", model, true), cards.map((it) => option(it.model, it.model, it.model === model)));
  const summaries = new Map(instances.map((it) => [it.instance, it.summary]));
  /** @param {string} name */
  const instanceOption = (name) => option(`instance=${encodeURIComponent(name)}`, `${name}: ${summaries.get(name)}`, !mutant && name === instance);
  /**
   * @param {string} label
   * @param {HTMLElement[]} options
   */
  const group = (label, options) => options.length > 0 && h("optgroup", { label }, options);
  const others = sections.other.map(instanceOption);
  const hasHeadlines = sections.headline.length > 0;
  fill(subjectChoice,
    !mutant && !summaries.has(instance) && option("", instance, true),
    hasHeadlines ? group("headline instances", sections.headline.map(instanceOption)) : group("instances", others),
    group("mutants", mutants.map((it) => option(`mutant=${encodeURIComponent(it.mutant)}`, `${it.mutant}: ${it.summary}`, it.mutant === mutant?.mutant))),
    hasHeadlines && group("other instances", others));
}

function showSubject() {
  const { model, instance, summary, bounds, mutant } = page.subject.about;
  const name = `${model}, ${mutant ? `mutant ${mutant.mutant}` : instance}`;
  document.title = `${name} – Explorer`;
  fill($("name"), name);
  fill($("about"), mutant || instance === "default" ? bounds || summary : summary || bounds);
  showGuide(page.subject, page.selection ?? "");
  attempt(showChoices)();
}

function showLinks() {
  const selection = page.selection ?? "";
  $("stateright").setAttribute("href", `/stateright/?${selection}${fragmentOf(page)}`);
  $("itf").setAttribute("href", runUrl("itf", selection, page));
}

modelChoice.onchange = () => {
  const card = cards.find(({ model }) => model === modelChoice.value);
  if (card) visit(`?${card.query}`);
};
subjectChoice.onchange = () => {
  const card = cards.find(({ model }) => model === page.subject.about.model);
  if (card && subjectChoice.value) visit(`?${card.query}&${subjectChoice.value}`);
};
subscribe("subject", showSubject);
subscribe("run", showLinks);
