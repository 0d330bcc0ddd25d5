// What both pages say about properties, counterexamples and next actions.

import { writeRun } from "./address.js";
import { $, h, refill } from "./dom.js";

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
 * The lines with which `check` explains a violation. For a search's own run, they include the search's advice.
 * @param {Violation} violation
 * @param {import("./address.js").RunNumbers} numbers
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function explanationOf({ claim, lines }, numbers, search, subject) {
  const isOfSearch = search?.verdicts[claim]?.run === writeRun(numbers);
  const reasons = isOfSearch && search.reasons[claim].length ? search.reasons[claim] : lines;
  const why = subject.why_expected?.[claim];
  // The indented lines are the parts of a state. Like `check`, the page leaves out the messages.
  const shown = reasons.filter((line) => !/^ +in flight /.test(line));
  return [...(why ? [why] : []), ...shown].map((line) => h("p", { class: line.startsWith(" ") && "part" }, line.trim()));
}

/**
 * Says which properties a search has left out, and what it has assumed.
 * @param {Search | null} search
 * @param {Subject} subject
 */
export function showQualifications(search, subject) {
  const unchecked = search?.unchecked ?? [];
  const assumptions = [...(search?.assumptions ?? []), ...(subject.notes?.assumptions ?? [])];
  refill($("qualifications"),
    unchecked.length > 0 && h("p", {}, h("b", {}, "Not checked: "), unchecked.join("; ")),
    assumptions.length > 0 && h("details", { open: true }, h("summary", { "data-key": "assumptions" }, "Assumptions"),
      h("ul", {}, assumptions.map((assumption) => h("li", {}, assumption)))));
}

/** @param {Subject} subject */
export function showNotation({ notes }) {
  $("notation").textContent = notes?.notation.length ? `Notation: ${notes.notation.join("; ")}.` : "";
}
