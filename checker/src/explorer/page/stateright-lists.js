// The lists of Stateright's page that Quorate fills: the choices, the properties and the status.

import { fragmentOfEvidence } from "./address.js";
import { $, count, h, patch, refill } from "./dom.js";
import { foldAssertions, isAssertion, makesProgress, remarkOn, stabilisationNote, stabilises } from "./findings.js";

/**
 * @param {string} words
 * @param {number[]} numbers The run that ends with this choice.
 */
const choice = (words, numbers) => h("li", {}, h("a", { href: `#/steps/${numbers.join("/")}`, "data-key": words }, words));

/**
 * @param {string} title
 * @param {HTMLElement[]} items
 */
const folded = (title, items) => items.length > 0
  && h("details", {}, h("summary", { "data-key": title }, `${title} (${items.length})`), h("ul", {}, items));

/** @param {number} total The number of initial states. */
export function showInitialStates(total) {
  refill($("choices"), h("ul", {}, Array.from({ length: total }, (_, start) => choice(`Init ${start}`, [start]))));
}

/**
 * The actions that make progress come first, and those that change nothing are folded.
 * @param {State} state
 * @param {number[]} numbers The run that leads to `state`.
 */
export function showChoices(state, numbers) {
  /** @param {Next} next */
  const rank = (next) => (!makesProgress(next) ? 2 : Number(next.kind === "fault"));
  /** @param {Next[]} actions */
  const links = (actions) => actions.map((next) => choice(next.words + remarkOn(next), [...numbers, next.number ?? 0]));
  const enabled = state.next.filter((next) => next.number != null).toSorted((one, other) => rank(one) - rank(other));
  const changing = enabled.filter((next) => !next.is_idle);
  const stabilisations = links(changing.filter(stabilises));
  stabilisations[0]?.append(stabilisationNote());
  refill($("choices"),
    changing.length ? h("ul", {}, links(changing.filter((next) => !stabilises(next)))) : h("p", {}, "No action changes this state."),
    stabilisations.length > 0 && h("ul", {}, stabilisations),
    folded("choices that change nothing", links(enabled.filter((next) => next.is_idle))),
    folded("choices that a bound of the model disables", state.next.filter((next) => next.is_bounded).map((next) => h("li", {}, next.words))));
}

/**
 * One line for a property. Only an undecided one has its reasons in the line.
 * @param {StatusResponse} response
 * @param {number} place
 * @param {State | undefined} last The last state of the run on the page.
 */
function verdictItem({ claims, properties, search, verdicts }, place, last) {
  const [claim, [expectation, name, run]] = [claims[place], properties[place]];
  const verdict = search.verdicts[claim];
  // A tick next to a run that never reaches the goal would mislead.
  const isExempt = verdict?.holds && last?.claims[claim].standing === "exempt";
  const status = isExempt ? `– Does not apply to this run. ${verdicts[place].replace("✓ ", "Otherwise: ")}` : verdicts[place];
  // The verdict names the kind, and "Eventually" would misstate a *leads to*.
  const title = expectation === "Eventually" ? name : `${expectation} ${name}`;
  const reasons = verdict?.holds === false ? [] : search.reasons[claim];
  const remark = reasons.length ? ` (${reasons.join("; ").replace(/\.$/, "")})` : "";
  const isLong = isExempt || (!verdict && remark !== "");
  const link = run ? h("a", { href: fragmentOfEvidence(run, claim), "data-key": `run ${claim}` }, title) : title;
  return h("li", { "data-key": `item ${claim}`, class: isLong && "long", title: `${status}: ${title}${remark}` },
    h("b", { class: verdict && !isExempt && (verdict.holds ? "holds" : "fails") }, `${status}:`), " ", link, !verdict && remark);
}

/**
 * Lists safety, liveness and then the witnesses. The assertions are folded, unless their verdicts differ.
 * @param {StatusResponse} response
 * @param {Subject} subject
 * @param {State | undefined} last The last state of the run on the page.
 */
export function showVerdicts(response, subject, last) {
  const { claims, properties, search, verdicts } = response;
  /** @param {number} place */
  const rank = (place) => ["Always", "Eventually", "Sometimes"].indexOf(properties[place][0]);
  const places = [...claims.keys()].toSorted((one, other) => rank(one) - rank(other));
  const assertions = places.filter((place) => isAssertion(subject, claims[place]) && search.verdicts[claims[place]]?.holds !== false);
  const alike = assertions.filter((place) => verdicts[place] === verdicts[assertions[0]]);
  /** @param {number} place */
  const statusOf = (place) => h("b", { class: search.verdicts[claims[place]] && "holds" }, `${verdicts[place]}:`);
  patch($("verdicts"),
    places.filter((place) => !alike.includes(place)).map((place) => verdictItem(response, place, last)),
    foldAssertions(alike.map((place) => ({ status: statusOf(place), item: verdictItem(response, place, last) }))));
  const size = `${count(response.unique_state_count)} states, depth ${response.max_depth}`;
  patch($("status"), response.done ? "Done" : response.recent_path, " ", response.max_depth > 0 && h("span", { class: "why" }, size));
}
