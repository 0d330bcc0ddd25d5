// Fills Stateright's page from Quorate's server. This code runs before Stateright's own script, whose
// requests it suppresses. Alone, that script says that a property holds whenever it has no run for it.

import { runOfFragment, selectionOf, writeRun } from "./address.js";
import { showCards } from "./cards.js";
import { $, attempt, complain, fill, h, isRepeatedClick, newTickets, reveal, showLoading } from "./dom.js";
import { explanationOf, mainViolation, showNotation, showQualifications } from "./findings.js";
import { pinNames } from "./lanes.js";
import { showLogs } from "./logs.js";
import { apiUrl, ask, fetchDiagram, fetchRun, nameModel, refuseAddress, runUrl, sharedStates } from "./source.js";
import { fragmentWithOffset, stepsOf } from "./stateright-steps.js";

/** @typedef {import("./address.js").RunNumbers} RunNumbers */
/** @typedef {import("./stateright-steps.js").Step} Step */

const INITIAL = "#/steps/0";
const DIAGRAM_WIDTH = 760;
/** The milliseconds between two requests for the status, during a search and otherwise. */
const [POLL_RUNNING, POLL_IDLE] = [250, 3000];
/** @type {Record<string, number>} The steps by which Stateright's keys move back. */
const KEYS = { ArrowUp: 1, k: 1, ArrowDown: -1, j: -1 };

/** Stateright's view model. */
const app = () => Reflect.get(window, "app");
const selection = () => selectionOf(location.search);
const [loads, polls, selections] = [newTickets(), newTickets(), newTickets()];

/** @type {Subject} */
let subject;
/** @type {StatusResponse | null} */
let latest = null;
/** @type {{ numbers: RunNumbers, run: Run, steps: Step[], diagram: string | null } | null} The run on the page. */
let shown = null;
/** Only an address without a run lets the search open its counterexample. */
let mayOpenRun = location.hash === "";

/** The run of the address, and the number of steps from the selected state to its end. */
function readAddress() {
  const { numbers, cycle } = runOfFragment(location.hash);
  const given = Number(new URLSearchParams(location.hash.split("?")[1]).get("offset")) || 0;
  const offset = /^#\/steps\/?(\?|$)/.test(location.hash) ? 1 : Math.max(0, Math.min(given, numbers.length));
  return { numbers: { numbers, cycle }, offset };
}

/** The index of the selected state, which is -1 for "Pre-init". */
const selectedStep = () => readAddress().numbers.numbers.length - 1 - readAddress().offset;
const isShown = () => shown != null && writeRun(shown.numbers) === writeRun(readAddress().numbers);
const diagramBox = () => /** @type {HTMLElement} */ (document.querySelector(".hscroll"));

/** Shows what the address names. The last navigation wins. */
async function showAddress() {
  const isLatest = loads();
  try {
    if (!isShown()) {
      showLoading(true);
      const { numbers } = readAddress();
      const known = shown ? sharedStates(shown.run, shown.numbers, numbers.numbers) : [];
      const run = await fetchRun(selection(), numbers, known);
      if (!isLatest()) return;
      shown = { numbers, run, steps: stepsOf(run, numbers, subject), diagram: null };
      app().farthestStep(shown.steps.at(-1));
      showStatus();
      attempt(draw)();
    }
    showLoading(false);
    complain(null);
    document.querySelector("main")?.removeAttribute("hidden");
    showSelected();
  } catch (error) {
    if (isLatest()) refuse(error);
  }
}

/** @param {unknown} error The page must not show another run than its address names. */
function refuse(error) {
  showLoading(false);
  refuseAddress(error);
  document.querySelector("main")?.setAttribute("hidden", "");
}

/** Fetches the diagram of the whole run, which all of its steps share. */
async function draw() {
  const drawn = shown;
  if (!drawn) return;
  drawn.diagram = await fetchDiagram(selection(), drawn.numbers, { width: DIAGRAM_WIDTH, colours: "dark" });
  if (drawn === shown && isShown()) showSelected();
}

function showSelected() {
  if (!shown) return;
  const [{ run, steps, diagram }, at] = [shown, selectedStep()];
  const [step, state] = [steps[at + 1], run.states[at]];
  const hasCards = state?.panels.length > 1;
  if (diagram && state) step.svg = diagram;
  app().selectedStep(step);
  $("current").hidden = !state;
  for (const id of ["panels", "surroundings"]) $(id).hidden = !hasCards;
  /** @type {HTMLElement} */ (diagramBox().nextElementSibling).hidden = hasCards && !app().isCompleteState();
  if (!state) return;
  const view = { state, previous: run.states[at - 1] ?? null };
  showLogs(view);
  showCards(view);
  showViolation();
  const events = (state.events ?? []).map((event) => h("li", {}, event));
  fill($("events"), h("b", {}, state.action ? `${at}. ${state.action.words}` : "The initial state"), events.length > 0 && h("ul", {}, events));
  markRow(at);
  if (!hasCards || app().isCompleteState()) attempt(() => showPlain(step, at))();
}

function showViolation() {
  if (!shown || !isShown()) return;
  const violation = mainViolation(shown.run, subject);
  const isReached = violation && selectedStep() >= (shown.run.cycle ?? violation.step);
  fill($("violated"), isReached && `✗ This run violates “${subject.claims[violation.claim].title}”.`);
  fill($("explanation"), isReached && explanationOf(violation, shown.numbers, latest?.search ?? null));
}

/** @param {number} at */
function markRow(at) {
  if (!diagramBox().querySelector(".names")) pinNames(diagramBox());
  for (const row of /** @type {NodeListOf<SVGElement>} */ (diagramBox().querySelectorAll(".quorate-beat"))) {
    row.classList.toggle("here", Number(row.dataset.step) === at);
    row.onclick = () => moveBack(at - Number(row.dataset.step));
  }
  const row = diagramBox().querySelector(".here");
  if (row) reveal(diagramBox(), row, 56);
}

/**
 * Adds the model's own text and picture of a state, as Stateright's server would show them.
 * @param {Step} step
 * @param {number} at
 */
async function showPlain(step, at) {
  const isLatest = selections();
  const numbers = readAddress().numbers.numbers.slice(0, at + 1);
  /** @type {Plain} */
  const plain = await ask(runUrl("plain", selection(), { numbers, cycle: null }));
  Object.assign(step, { state: plain.state, outcome: plain.outcome ?? undefined, svg: step.svg ?? plain.svg ?? undefined });
  if (!isLatest() || app().selectedStep() !== step) return;
  app().selectedStep(step);
  markRow(at);
}

/**
 * Moves within the run of the address, which may not have arrived yet.
 * @param {number} steps
 */
function moveBack(steps) {
  const { numbers, offset } = readAddress();
  location.hash = fragmentWithOffset(numbers, Math.max(0, Math.min(offset + steps, numbers.numbers.length)));
}

function showStatus() {
  const response = latest;
  if (!response) return;
  /** @type {{ properties: { expectation: string, summary: string, name: string }[] }} */
  const status = new (Reflect.get(window, "Status"))(response);
  status.properties.forEach((property, place) => {
    const claim = response.claims[place];
    const reasons = response.search.verdicts[claim]?.holds === false ? [] : response.search.reasons[claim];
    // A tick next to a run that never reaches the goal would mislead.
    const isExempt = response.search.verdicts[claim]?.holds && shown?.run.states.at(-1)?.claims[claim].standing === "exempt";
    const verdict = response.verdicts[place];
    property.summary = isExempt ? `– Does not apply to this run. ${verdict.replace("✓ ", "Otherwise: ")}: ` : `${verdict}: `;
    if (reasons.length) property.name += ` (${reasons.join("; ").replace(/\.$/, "")})`;
  });
  const isLiveness = (/** @type {{ expectation: string }} */ it) => Number(it.expectation === "Eventually");
  status.properties.sort((one, other) => isLiveness(other) - isLiveness(one));
  // The verdict names the kind, and "Eventually" would misstate a *leads to*.
  for (const property of status.properties.filter(isLiveness)) property.expectation = "";
  app().status(status);
  showQualifications(response.search, subject);
  showViolation();
}

/** Keeps asking for the status, so that the page also notices a stopped or restarted server. */
async function poll() {
  const isLatest = polls();
  /** @type {StatusResponse} */
  let response;
  try {
    response = await ask(`/.status?${selection()}`);
  } catch (error) {
    return refuse(error);
  }
  if (!isLatest()) return;
  // Showing an equal status again would replace the links under the mouse.
  if (JSON.stringify(latest) !== JSON.stringify(response)) {
    latest = response;
    showStatus();
  }
  if (response.opens != null && mayOpenRun) location.hash = `#/steps/${response.opens}`;
  setTimeout(() => isLatest() && poll(), response.is_running ? POLL_RUNNING : POLL_IDLE);
}

function addElements() {
  const parts = ["violated", "explanation", "logs", "events", "notation", "panels", "surroundings"];
  diagramBox().before(h("div", { id: "current", hidden: true }, parts.map((id) => h("div", { id, class: id === "notation" && "why" }))));
  document.querySelector("header")?.append(h("p", { id: "loading", role: "status", hidden: true }, "Loading …"));
  document.querySelector("header")?.after(h("p", { id: "error", role: "alert", hidden: true }));
  document.querySelector("h3 + ul")?.after(h("div", { id: "qualifications" }));
  document.head.append(h("link", { rel: "icon", href: "data:," }));
  document.querySelector("h1 a")?.setAttribute("href", INITIAL);
  // The diagram counts only the steps after "Init".
  document.querySelector("ol.path-list")?.setAttribute("start", "-1");
}

function handleInput() {
  app().isSameStateAsSelected = () => false;
  app().isCompleteState.subscribe(() => isShown() && showSelected());
  app().onKeyDown = (/** @type {unknown} */ _, /** @type {KeyboardEvent} */ event) => {
    if (!KEYS[event.key] || event.ctrlKey || event.altKey || event.metaKey) return true;
    moveBack(KEYS[event.key]);
  };
  addEventListener("click", (event) => {
    if (isRepeatedClick(event) && /** @type {Element} */ (event.target).closest("a")) event.preventDefault();
  });
  Reflect.set(window, "runToCompletion", attempt(async () => {
    await ask(apiUrl("search", selection()), "POST");
    await poll();
  }));
}

async function start() {
  window.onhashchange = null;
  addElements();
  handleInput();
  try {
    await nameModel();
    subject = await ask(apiUrl("subject", selection()));
  } catch (error) {
    return refuse(error);
  }
  showNotation(subject);
  if (location.hash === "") history.replaceState(null, "", INITIAL);
  addEventListener("hashchange", () => {
    mayOpenRun = false;
    showAddress();
  });
  await Promise.all([showAddress(), poll()]);
}

const plainFetch = window.fetch.bind(window);
/** Stateright's requests have no query. They never get a response. */
window.fetch = (address, options) => (/^\/\.(states|status$)/.test(String(address)) ? new Promise(() => {}) : plainFetch(address, options));
// Stateright's script has run by then.
queueMicrotask(start);
