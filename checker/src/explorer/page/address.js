// The URL holds the page's state. The query selects the model and its parameters. The fragment has
// the run, its cycle, the property that the user has opened, and the current step:
// ?model=raft&--servers=5#/steps/0/1/1?property=2&at=1

/** @typedef {{ numbers: number[], cycle: number | null, property?: number | null }} RunNumbers */

/**
 * Reads a run as the API writes it: 0/3/1, or 0/3/1?cycle=1.
 * @param {string} text
 * @returns {RunNumbers & { at: number | null }}
 */
export function readRun(text) {
  const [path, query] = text.split("?");
  const parameters = new URLSearchParams(query);
  const at = parseInt(parameters.get("at") ?? "", 10);
  return {
    numbers: (path || "0").split("/").map(Number),
    cycle: parameters.has("cycle") ? Number(parameters.get("cycle")) : null,
    property: parameters.has("property") ? Number(parameters.get("property")) : null,
    at: at >= 0 ? at : null,
  };
}

/**
 * Reads the run of a fragment such as #/steps/0/3/1.
 * @param {string} fragment
 */
export function runOfFragment(fragment) {
  const run = readRun(fragment.replace(/^#(\/steps\/?)?/, ""));
  if (run.numbers.some(Number.isNaN)) throw new Error(`Invalid run “${fragment}”: expected numbers such as #/steps/0/3/1.`);
  return run;
}

/** @param {RunNumbers} run */
export const writeRun = ({ numbers, cycle }) => numbers.join("/") + (cycle == null ? "" : `?cycle=${cycle}`);

/**
 * @param {RunNumbers} run
 * @param {Record<string, number | null>} place The selected step, as the page counts it.
 */
export function fragmentWith({ numbers, cycle, property }, place = {}) {
  const given = Object.entries({ cycle, property, ...place }).filter(([, value]) => value != null);
  const query = given.map(([name, value]) => `${name}=${value}`).join("&");
  return `#/steps/${numbers.join("/")}${query && `?${query}`}`;
}

/**
 * @param {RunNumbers} run
 * @param {number | null} at Null for the last step.
 */
export const fragmentOf = (run, at = null) => fragmentWith(run, { at: at === run.numbers.length - 1 ? null : at });

/**
 * The fragment that opens a search's run as the evidence for a property.
 * @param {string} run
 * @param {number | null} property
 */
export const fragmentOfEvidence = (run, property) => fragmentWith({ ...readRun(run), property });

/**
 * The part of a query that selects the model, in a form that can be compared.
 * @param {string} query
 */
export function selectionOf(query) {
  const parameters = new URLSearchParams(query);
  parameters.delete("tour");
  return parameters.toString();
}

/** @param {Stop} stop */
export const addressOfStop = (stop) => `?${stop.subject}${fragmentOf(readRun(stop.run), stop.at)}`;
