// Builds the steps that Stateright's page lists, from a run of Quorate's server.

import { fragmentWith } from "./address.js";
import { STANDINGS, isSafety, rankedViolations } from "./findings.js";

/**
 * The fields that Stateright's template reads.
 * @typedef {object} Step
 * @property {string} action
 * @property {string | undefined} state
 * @property {string | undefined} outcome
 * @property {string | undefined} svg
 * @property {string} icons
 * @property {{ icon: string, summary: string, expectation: string, name: string }[]} properties
 * @property {() => Step[]} pathSteps
 * @property {(offset: number) => string} computeUriWithOffset
 */

/**
 * Stateright's addresses count the steps back from the end of the run.
 * @param {import("./address.js").RunNumbers} run
 * @param {number} offset
 */
export const fragmentWithOffset = (run, offset) => fragmentWith(run, { offset: offset || null });

/**
 * @param {string} action
 * @returns {Step}
 */
function newStep(action) {
  return {
    action,
    state: " ",
    outcome: undefined,
    svg: undefined,
    icons: "",
    properties: [],
    pathSteps: () => [],
    computeUriWithOffset: () => "",
  };
}

/**
 * The mark of a step that begins or ends a counterexample's cycle, or that completes a violation.
 * @param {Run} run
 * @param {Subject} subject
 * @param {Violation | undefined} violation
 * @param {number} at
 */
function markOf(run, subject, violation, at) {
  if (!violation) return "";
  const { title } = subject.claims[violation.claim];
  const isLast = at === violation.step;
  if (isSafety(subject.claims[violation.claim])) return isLast ? ` ✗ violates “${title}”` : "";
  const violating = `, violating “${title}”`;
  if (run.cycle == null) return isLast ? ` ⚠ the deadline has passed${violating}` : "";
  if (at === run.cycle) return ` ⟳ ${isLast ? "the run stays here forever" : "the cycle starts here"}${violating}`;
  return isLast ? ` ⟳ back at the start of the cycle${violating}` : "";
}

/**
 * The steps of a run. The first is Stateright's "Pre-init", whose choices are the initial states.
 * @param {Run} run
 * @param {import("./address.js").RunNumbers} numbers
 * @param {Subject} subject
 */
export function stepsOf(run, numbers, subject) {
  const first = { ...newStep("Pre-init"), state: "No state selected" };
  const violation = rankedViolations(run, subject, numbers.property).at(0);
  const steps = run.states.map((state, at) => {
    const step = newStep((state.action?.words ?? `Init ${numbers.numbers[0]}`) + markOf(run, subject, violation, at));
    step.properties = state.claims.map(({ standing, words }, claim) =>
      ({ icon: STANDINGS[standing][0], summary: `${words}: `, expectation: "", name: subject.claims[claim].title }));
    step.icons = step.properties.map(({ icon }) => icon).join(" ");
    return step;
  });
  const all = [first, ...steps];
  for (const step of all) {
    step.pathSteps = () => all;
    step.computeUriWithOffset = (offset) => fragmentWithOffset(numbers, offset);
  }
  return all;
}
