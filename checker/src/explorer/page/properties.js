// The properties: their status in the current state, and the search's verdicts.

import { $, attempt, count, h, patch } from "./dom.js";
import { STANDINGS, explanationOf, foldAssertions, headlineOf, isAssertion, isReachability, isSafety, rankedViolations, showNotation, showQualifications } from "./findings.js";
import { move } from "./navigation.js";
import { find, mutantProperty } from "./search.js";
import { currentState, isOpen, page, subscribe } from "./store.js";

/** The sign and the words for each status. */
const SIGNS = {
  ...STANDINGS,
  proved: ["✓", "holds"],
  found: ["✓", "a search has found an example"],
  passed: ["★", "this run has an example"],
  refuted: ["✗", "violated"],
  undecided: ["?", "the mutant should violate this"],
};

/** @param {number} place */
const shouldHold = (place) => page.subject.claims[place].expected && place !== mutantProperty();

/** @param {number} place */
const violation = (place) => (shouldHold(place) ? "violated" : "violated (expected)");

/**
 * The step at which the run violates the property or is an example of it: the current step if
 * possible, and otherwise the first. Null if there is none.
 * @param {number} place
 */
function witnessStep(place) {
  /** @param {State} state */
  const isWitness = (state) => ["violated", "example"].includes(state.claims[place].standing);
  const step = isWitness(currentState()) ? page.at : page.run.states.findIndex(isWitness);
  return step < 0 ? null : step;
}

/**
 * The status in the current state. A violation at an earlier step, or one that a search has found,
 * takes precedence over it. For the mutant's property, so does a violation at a later step.
 * @param {number} place
 * @returns {keyof typeof SIGNS}
 */
function standingOf(place) {
  const [{ standing }, verdict] = [currentState().claims[place], page.search?.verdicts[place]];
  const [step, isMutated] = [witnessStep(place), place === mutantProperty()];
  const wantsExample = isReachability(page.subject.claims[place]);
  if (step == null) {
    if (verdict && !verdict.holds) return "refuted";
    if (verdict && wantsExample) return "found";
    if (verdict) return !verdict.vacuous && standing !== "exempt" ? "proved" : standing;
    return page.search && isMutated ? "undecided" : standing;
  }
  if (step === page.at) return standing;
  if (wantsExample) return "passed";
  return step < page.at || isMutated || verdict?.holds === false ? "refuted" : standing;
}

/**
 * Says where a property is violated, if the current state does not violate it.
 * @param {number} place
 */
function refutation(place) {
  const step = witnessStep(place);
  if (step != null) return `violated ${step < page.at ? "earlier" : "later"} in this run`;
  return isReachability(page.subject.claims[place]) ? "violated in this instance" : "violated in another run";
}

/**
 * @param {number} place
 * @param {string} label
 */
const findButton = (place, label) => h("button", { "data-key": `find ${place}`, onclick: attempt(() => find(place)) }, label);

/**
 * A run decides a property even if no search has.
 * @param {number} place
 * @param {number} step
 * @param {string} run
 */
function witnessOf(place, step, run) {
  if (step === page.at) return [`This run is ${run}. `];
  const button = h("button", { "data-key": `witness ${place}`, onclick: () => move(step) }, `go to step ${step}`);
  return [`Step ${step} makes this run ${run}. `, button, " "];
}

/** @param {number} place */
function verdictOf(place) {
  if (!page.search) return [];
  const [verdict, step] = [page.search.verdicts[place], witnessStep(place)];
  const wantsExample = isReachability(page.subject.claims[place]);
  const run = wantsExample ? "an example" : "a counterexample";
  // The banner above the picture explains a counterexample.
  const reasons = verdict?.holds === false ? [] : page.search.reasons[place];
  const remark = reasons.length ? ` (${reasons.join("; ").replace(/\.$/, "")})` : "";
  if (!verdict && step == null) return [`Search verdict: undecided${remark}. `, findButton(place, `search for ${run}`)];
  const witness = step == null ? [] : witnessOf(place, step, run);
  if (!verdict) return [...witness, findButton(place, "search for a shorter one")];
  // The page can take steps that no search takes, such as those beyond a model's boundary.
  if (step != null && verdict.holds !== wantsExample) return [...witness, "The search did not cover this run."];
  const outcome = verdict.vacuous ? "holds vacuously" : verdict.holds ? "holds" : violation(place);
  // A mutant may also violate other properties.
  const isExpected = verdict.holds === shouldHold(place) || (!verdict.holds && mutantProperty() >= 0);
  const surprise = isExpected ? "" : ", which is UNEXPECTED";
  const found = verdict.holds && !wantsExample ? "the worst run" : run;
  return [
    ...witness,
    `Search verdict: ${outcome}${remark}${surprise}. `,
    verdict.run ? findButton(place, step == null ? `open ${found}` : "open the search’s run") : `All ${count(verdict.states)} states were searched.`,
  ];
}

/** @param {number} place */
const statusWords = (place) => (standingOf(place) === "refuted" ? refutation(place) : SIGNS[standingOf(place)][1]);

/** @param {number} place */
function signOf(place) {
  const standing = standingOf(place);
  return h("span", { class: `standing ${standing}`, role: "img", "aria-label": statusWords(place) }, SIGNS[standing][0]);
}

/** @param {number} place */
const isProminent = (place) => ["violated", "refuted", "undecided"].includes(standingOf(place));

/** @param {number} place */
function propertyItem(place) {
  const [{ title, kind }, words] = [page.subject.claims[place], statusWords(place)];
  const heading = [signOf(place), " ", isProminent(place) && h("b", { class: standingOf(place) }, `${words}: `), title];
  const why = h("p", { class: "why" }, `${kind}: ${currentState().claims[place].words}. `, verdictOf(place));
  if (isProminent(place)) return h("li", { class: "prominent", "data-key": `item ${place}` }, heading, why);
  return h("li", { "data-key": `item ${place}` }, h("details", {}, h("summary", { "data-key": title, title: `${words}: ${title}` }, heading), why));
}

/** The properties that need attention come first, and the assertions last. */
function showList() {
  /** @param {number} place */
  const rank = (place) => ["violated", "refuted", "undecided", standingOf(place)].indexOf(standingOf(place));
  const places = [...page.subject.claims.keys()].toSorted((one, other) => rank(one) - rank(other));
  const assertions = places.filter((place) => isAssertion(page.subject, place) && !isProminent(place));
  const folded = assertions.filter((place) => standingOf(place) === standingOf(assertions[0]));
  patch($("claims"),
    places.filter((place) => !folded.includes(place)).map(propertyItem),
    foldAssertions(folded.map((place) => ({ status: signOf(place), item: propertyItem(place) }))));
}

function showViolation() {
  const [first, ...others] = rankedViolations(page.run, page.subject, page.property).filter(({ claim }) => standingOf(claim) === "violated");
  const more = others.length > 0 && ` (and ${others.length} more)`;
  const isLater = first && first.step < page.at && isSafety(page.subject.claims[first.claim]);
  const status = first && `${violation(first.claim)}${isLater ? `, first in step ${first.step}` : ""}: `;
  patch($("headline"), headlineOf(page.run, page, page.search, page.subject));
  patch($("violated"), first && [h("strong", {}, status), page.subject.claims[first.claim].title, more]);
  patch($("explanation"), first?.step === page.at && explanationOf(first, page, page.search, page.subject));
}

/** Buttons for the examples, and for the counterexamples that are expected or known. */
function showExamples() {
  const buttons = page.subject.claims.map((property, place) => {
    const isViolated = !shouldHold(place) || page.search?.verdicts[place]?.holds === false;
    if (isReachability(property)) return !isViolated && findButton(place, `example: ${property.title}`);
    return isViolated && findButton(place, `counterexample: ${property.title}`);
  });
  patch($("examples"), buttons.some(Boolean) && h("h2", {}, "Examples and counterexamples"), buttons);
}

function showProperties() {
  if (!isOpen()) return;
  showList();
  showViolation();
  showQualifications(page.search, page.subject);
  showExamples();
}

subscribe("subject", () => showNotation(page.subject));
subscribe("step", showProperties);
subscribe("search", showProperties);
