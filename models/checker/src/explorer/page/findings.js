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

/** @param {Next} next Says if the action repeats a delivery or changes nothing, or if a bound disables it. */
export function remarkOn(next) {
  if (next.is_bounded) return " (disabled by a bound of the model)";
  if (next.isRepetition) return next.is_idle ? " (again, and changes nothing)" : " (again)";
  return next.is_idle ? " (changes nothing)" : "";
}

/**
 * The violation of a run that matters most: the mutant's, or else one that was not expected. Among known limits
 * it is the last, because the shortest run to one limit can pass others.
 * @param {Run} run
 * @param {Subject} subject
 */
export function mainViolation(run, { about, claims }) {
  /** @param {Violation} violation */
  const surprise = ({ claim }) => (claims[claim].name === about.mutant?.breaks ? 2 : Number(claims[claim].expected));
  /** @param {Violation} violation */
  const order = (violation) => (surprise(violation) === 0 ? -violation.step : violation.step);
  return (run.violations ?? []).toSorted((one, other) => surprise(other) - surprise(one) || order(one) - order(other)).at(0);
}

/**
 * The sentences that explain a violation. For a search's own run, these are the lines of its report.
 * @param {Violation} violation
 * @param {import("./address.js").RunNumbers} numbers
 * @param {Search | null} search
 */
export function explanationOf({ claim, lines }, numbers, search) {
  const isOfSearch = search?.verdicts[claim]?.run === writeRun(numbers);
  const reasons = isOfSearch ? search.reasons[claim] : [];
  // A report lists the states of a cycle, which the page shows anyway.
  const sentences = reasons.filter((line) => !line.startsWith("     ")).map((line) => line.replace(/\. (Forever|Throughout)[^.]*:$/, "."));
  return (sentences.length ? sentences : lines).map((line) => h("p", {}, line));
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
