// What both pages say about properties, counterexamples and next actions.

import { writeRun } from "./address.js";
import { $, h, patch } from "./dom.js";
import { apiUrl } from "./source.js";

/** The sign and the words for a property's status in one state. A tick is left to a search's verdict. */
export const STANDINGS = {
  holds: ["○", "true here"],
  violated: ["✗", "violated"],
  example: ["★", "example"],
  elsewhere: ["·", "not reached here"],
  pending: ["…", "pending"],
  met: ["○", "reached here"],
  idle: ["·", "not due here"],
  exempt: ["–", "does not apply to this run"],
};

/** @param {Next} next Whether the action is enabled, changes something, and is no repeated delivery. */
export const makesProgress = (next) => next.number != null && !next.is_idle && !next.isRepetition;

/** @param {Next} next Says if the action repeats a delivery or changes nothing, if its receiver is down, or if a bound disables it. */
export function remarkOn(next) {
  if (next.is_bounded) return " (disabled by a bound of the model)";
  if (next.isReceiverDown) return " (the receiver is down)";
  if (next.isRepetition) return next.is_idle ? " (again, and changes nothing)" : " (again)";
  return next.is_idle ? " (changes nothing)" : "";
}

/** @param {Next} next */
export const stabilises = (next) => next.intervention?.type === "stabilise";

export const stabilisationNote = () => h("p", { class: "why stabilisation" },
  "When the system stabilises, the faults end: no further process crashes, no later message is lost, and timers fire on time. Liveness is judged from then on.");

/** @param {Property} property */
export const isReachability = (property) => property.kind === "sometimes" || property.kind === "some step";

/**
 * @param {Subject} subject
 * @param {number} claim
 */
export const isAssertion = ({ notes, claims }, claim) => notes?.assertions.includes(claims[claim].name) ?? false;

/** @param {number} total */
const countAssertions = (total) => `${total} assertion${total === 1 ? "" : "s"} on each step`;

/**
 * One line that opens, for the assertions that need no attention.
 * @param {{ status: import("./dom.js").Child, item: HTMLElement }[]} assertions They all have the same status.
 */
export const foldAssertions = (assertions) => assertions.length > 0 && h("li", { class: "assertions", "data-key": "assertions" },
  h("details", {}, h("summary", { "data-key": "assertions" }, assertions[0].status, " ", countAssertions(assertions.length)),
    h("ul", {}, assertions.map(({ item }) => item))));

/** @param {Property} property One that a run violates. */
export const isSafety = ({ kind }) => ["always", "every step", "stays reachable"].includes(kind);

/**
 * The violations of a run, beginning with the one that the page explains. Unless the user has opened a
 * property, that is the one for which a search would report this run.
 * @param {Run} run
 * @param {Subject} subject
 * @param {number | null | undefined} opened The position of the property that the user has opened.
 */
export function rankedViolations(run, { about, claims }, opened) {
  /** @type {((violation: Violation) => boolean | number)[]} In order of precedence. */
  const criteria = [
    ({ claim }) => claim === opened,
    ({ claim }) => claims[claim].name === about.mutant?.breaks,
    ({ claim }) => run.cycle != null && !isSafety(claims[claim]),
    ({ claim }) => claims[claim].expected,
    // The shortest run to one violation can pass others.
    ({ step }) => step,
  ];
  return (run.violations ?? []).toSorted((one, other) =>
    criteria.map((rank) => Number(rank(other)) - Number(rank(one))).find((difference) => difference !== 0) ?? 0);
}

/**
 * Says which property the user has opened, unless the run violates it.
 * @param {Run} run
 * @param {import("./address.js").RunNumbers} numbers
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function headlineOf(run, numbers, search, { claims }) {
  const claim = numbers.property ?? -1;
  if (!claims[claim] || run.violations?.some((it) => it.claim === claim)) return null;
  const [{ title }, verdict] = [claims[claim], search?.verdicts[claim]];
  const example = run.states.findIndex((state) => state.claims[claim].standing === "example");
  if (example >= 0) return `★ Step ${example} of this run reaches “${title}”.`;
  if (verdict?.holds && verdict.run === writeRun(numbers)) return `✓ “${title}” holds. This is its slowest run.`;
  return `This run does not ${isReachability(claims[claim]) ? "reach" : "violate"} “${title}”.`;
}

/**
 * The lines with which `check` explains a violation. They describe only the step that completes it.
 * For a search's own run, they include the search's advice.
 * @param {Violation} violation
 * @param {import("./address.js").RunNumbers} numbers
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function explanationOf({ claim, step, lines }, numbers, search, subject) {
  const isOfSearch = search?.verdicts[claim]?.run === writeRun(numbers);
  const reasons = isOfSearch && search.reasons[claim].length ? search.reasons[claim] : lines;
  const why = subject.why_expected?.[claim];
  // The indented lines are the parts of a state. Like `check`, the page leaves out the messages.
  const shown = reasons.filter((line) => !/^ +in flight /.test(line));
  const paragraphs = [...(why ? [why] : []), ...shown].map((line) => h("p", { class: line.startsWith(" ") && "part" }, line.trim()));
  return paragraphs.length ? [h("b", {}, `Step ${step}:`), ...paragraphs] : [];
}

/**
 * Says what a mutant's bug is, and what `check` says if it has not shown.
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function mutantNotes(search, { about: { mutant }, claims }) {
  if (!mutant) return [];
  const target = claims.findIndex(({ name }) => name === mutant.breaks);
  const hasShown = claims.some(({ expected }, claim) => expected && search?.verdicts[claim]?.holds === false);
  const isMissed = !hasShown && (target < 0 ? search?.exhausted : search?.verdicts[target]?.holds);
  return [
    h("p", {}, h("b", {}, "Planted bug: "), `${mutant.summary}.`),
    isMissed && h("p", { class: "missed" }, h("b", {}, "UNDECIDED: the planted bug has not shown.")),
  ];
}

/**
 * What a mutant leaves unchecked. Its model may lack the assertions, so that the bug can do its harm,
 * and its search ends at its own property.
 * @param {Search | null} search
 * @param {Subject} subject
 */
function skippedForMutant(search, subject) {
  const { about, claims, notes } = subject;
  if (!about.mutant) return [];
  const hasEnded = search?.claim != null && !search.running;
  const undecided = [...claims.keys()].filter((claim) => hasEnded && !search.verdicts[claim]);
  const titles = undecided.filter((claim) => !isAssertion(subject, claim)).map((claim) => claims[claim].title);
  const absent = (notes?.assertions ?? []).filter((name) => claims.every((claim) => claim.name !== name));
  const assertions = absent.length + undecided.length - titles.length;
  return assertions ? [...titles, countAssertions(assertions)] : titles;
}

/**
 * @param {Subject} subject
 * @param {string} selection
 */
export function showGuide(subject, selection) {
  $("guide").hidden = !subject.has_guide;
  $("guide").setAttribute("href", apiUrl("guide", selection));
}

/**
 * Says which properties a search has left out, and what it has assumed.
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function showQualifications(search, subject) {
  const unchecked = [...new Set([...skippedForMutant(search, subject), ...(search?.unchecked ?? [])])];
  const assumptions = [...(search?.assumptions ?? []), ...(subject.notes?.assumptions ?? [])];
  patch($("qualifications"),
    unchecked.length > 0 && h("p", {}, h("b", {}, "Not checked: "), unchecked.join("; ")),
    assumptions.length > 0 && h("details", {}, h("summary", { "data-key": "assumptions" }, "Assumptions"),
      h("ul", {}, assumptions.map((assumption) => h("li", {}, assumption)))));
}

/** @param {Subject} subject */
export function showNotation({ notes }) {
  $("notation").textContent = notes?.notation.length ? `Notation: ${notes.notation.join("; ")}.` : "";
}
