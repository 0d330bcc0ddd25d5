// The properties: their status in the current state, and the search's verdicts.

import { $, attempt, count, fill, h, refill } from "./dom.js";
import { find, isReachability, mutantProperty } from "./search.js";
import { currentState, isOpen, page, subscribe } from "./store.js";

/** The sign and the words for each status. */
const STANDINGS = {
  holds: ["✓", "holds here"],
  violated: ["✗", "violated"],
  example: ["★", "example"],
  elsewhere: ["·", "not reached here"],
  pending: ["…", "pending"],
  met: ["✓", "met"],
  idle: ["·", "not triggered"],
  refuted: ["✗", "violated in this instance"],
  undecided: ["?", "the mutant should violate this"],
};

/** @param {number} place */
const shouldHold = (place) => page.subject.claims[place].expected && place !== mutantProperty();

/** @param {number} place */
const violation = (place) => (shouldHold(place) ? "violated" : "violated (expected)");

/**
 * The status in the current state. A violation elsewhere in the instance takes precedence over it.
 * @param {number} place
 * @returns {keyof typeof STANDINGS}
 */
function standingOf(place) {
  const [{ standing }, verdict] = [currentState().claims[place], page.search?.verdicts[place]];
  if (standing === "violated") return standing;
  if (verdict) return verdict.holds ? standing : "refuted";
  return page.search && place === mutantProperty() ? "undecided" : standing;
}

/**
 * @param {number} place
 * @param {string} label
 */
const findButton = (place, label) => h("button", { "data-key": `find ${place}`, onclick: attempt(() => find(place)) }, label);

/** @param {number} place */
function verdictOf(place) {
  if (!page.search) return [];
  const verdict = page.search.verdicts[place];
  const run = isReachability(page.subject.claims[place]) ? "an example" : "a counterexample";
  if (!verdict) {
    const isShown = ["violated", "example"].includes(currentState().claims[place].standing);
    const text = isShown ? `This run is ${run}. ` : "Search verdict: undecided. ";
    return [text, findButton(place, `search for ${run}`)];
  }
  const outcome = verdict.vacuous ? "holds vacuously" : verdict.holds ? "holds" : violation(place);
  // A mutant may also violate other properties.
  const isExpected = verdict.holds === shouldHold(place) || (!verdict.holds && mutantProperty() >= 0);
  const surprise = isExpected ? "" : ", which is UNEXPECTED";
  return [
    `Search verdict: ${outcome}${surprise}. `,
    verdict.run ? findButton(place, `open ${run}`) : `All ${count(verdict.states)} states were searched.`,
  ];
}

/** @param {number} place */
function propertyItem(place) {
  const [{ title, kind }, standing] = [page.subject.claims[place], standingOf(place)];
  const [sign, words] = STANDINGS[standing];
  const isProminent = sign === "✗" || sign === "?";
  const heading = [
    h("span", { class: `standing ${standing}`, role: "img", "aria-label": words }, sign), " ",
    isProminent && h("b", { class: standing }, `${words}: `), title,
  ];
  const why = h("p", { class: "why" }, `${kind}: ${currentState().claims[place].words}. `, verdictOf(place));
  if (isProminent) return h("li", { class: "prominent" }, heading, why);
  return h("li", {}, h("details", {}, h("summary", { "data-key": title, title: `${words}: ${title}` }, heading), why));
}

/** Buttons for the examples, and for the counterexamples that are expected or known. */
function showExamples() {
  const buttons = page.subject.claims.map((property, place) => {
    const isViolated = !shouldHold(place) || page.search?.verdicts[place]?.holds === false;
    if (isReachability(property)) return !isViolated && findButton(place, `example: ${property.title}`);
    return isViolated && findButton(place, `counterexample: ${property.title}`);
  });
  refill($("examples"), buttons.some(Boolean) && h("h2", {}, "Examples and counterexamples"), buttons);
}

function showProperties() {
  if (!isOpen()) return;
  const places = [...page.subject.claims.keys()];
  /** @param {number} place */
  const rank = (place) => ["violated", "refuted", "undecided", standingOf(place)].indexOf(standingOf(place));
  /** @param {number} place */
  const surprise = (place) => (place === mutantProperty() ? 2 : Number(shouldHold(place)));
  refill($("claims"), places.toSorted((one, other) => rank(one) - rank(other)).map(propertyItem));
  const [first, ...others] = places.filter((place) => standingOf(place) === "violated").sort((one, other) => surprise(other) - surprise(one));
  const more = others.length > 0 && ` (and ${others.length} more)`;
  fill($("violated"), first != null && [h("strong", {}, `${violation(first)}: `), page.subject.claims[first].title, more]);
  showExamples();
}

subscribe("step", showProperties);
subscribe("search", showProperties);
