// The front page, with a card for each tour and each model.

import { $, attempt, fill, h } from "./dom.js";
import { ask } from "./source.js";
import { subscribe } from "./store.js";

/**
 * @param {string | Record<string, string>} query
 * @param {string} heading
 * @param {string} text
 */
const card = (query, heading, text) =>
  h("li", {}, h("a", { class: "card", href: `?${new URLSearchParams(query)}` }, h("b", {}, heading), " ", h("span", { class: "sentence" }, text)));

async function showFront() {
  /** @type {Front} */
  const { cards } = await ask("/api/front");
  const tours = cards.flatMap((it) => it.tours.map(({ tour, title, stops }) => card({ model: it.model, tour }, title, `${it.heading}, ${stops} stops`)));
  document.title = "Explorer";
  fill($("tour-cards"), tours);
  // A summary says more than a bare name such as "t-connected".
  fill($("model-cards"), cards.map(({ model, heading, summary, query }) => (heading === model ? card(query, summary, `model ${model}`) : card(query, heading, summary))));
  $("tours").hidden = !tours.length;
}

subscribe("front", attempt(showFront));
