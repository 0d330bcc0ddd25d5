// Fills Stateright's page from Quorate's server. This code runs before Stateright's own script, whose
// requests it suppresses. Alone, that script says that a property holds whenever it has no run for it.

import { fragmentOfEvidence, fragmentWith, runOfFragment, selectionOf } from "./address.js";
import { showCards } from "./cards.js";
import { $, afterClick, attempt, complain, fill, h, newTickets, reveal, showLoading } from "./dom.js";
import { explanationOf, isSafety, rankedViolations, showNotation, showQualifications } from "./findings.js";
import { pinNames } from "./lanes.js";
import { showLogs } from "./logs.js";
import { apiUrl, ask, fetchDiagram, fetchRun, nameModel, refuseAddress, runUrl, sharedStates, untilNextPoll } from "./source.js";
import { fragmentWithOffset, stepsOf } from "./stateright-steps.js";

/** @typedef {import("./address.js").RunNumbers} RunNumbers */
/** @typedef {import("./stateright-steps.js").Step} Step */

const INITIAL = "#/steps/0";
const DIAGRAM_WIDTH = 760;
/** @type {Record<string, number>} The steps by which Stateright's keys move back. */
const KEYS = { ArrowUp: 1, k: 1, ArrowDown: -1, j: -1 };

/** Stateright's view model. */
const app = () => Reflect.get(window, "app");
const selection = () => selectionOf(location.search);
const [loads, polls, selections] = [newTickets(), newTickets(), newTickets()];

/** @type {Subject} */
let subject;
/** False at first, and after an error. The server may then be another one, with other verdicts. */
let isConnected = false;
/** @type {StatusResponse | null} */
let latest = null;
/** @type {{ numbers: RunNumbers, run: Run, steps: Step[], diagram: string | null } | null} The run on the page. */
let shown = null;
/** Only an address without a run lets the search open its counterexample. */
let mayOpenRun = location.hash === "";

/** The run of the address, and the number of steps from the selected state to its end. */
function readAddress() {
  const { numbers, cycle, property } = runOfFragment(location.hash);
  const given = Number(new URLSearchParams(location.hash.split("?")[1]).get("offset")) || 0;
  const offset = /^#\/steps\/?(\?|$)/.test(location.hash) ? 1 : Math.max(0, Math.min(given, numbers.length));
  return { numbers: { numbers, cycle, property }, offset };
}

/** The index of the selected state, which is -1 for "Pre-init". */
const selectedStep = () => readAddress().numbers.numbers.length - 1 - readAddress().offset;
const isShown = () => shown != null && fragmentWith(shown.numbers) === fragmentWith(readAddress().numbers);
const diagramBox = () => /** @type {HTMLElement} */ (document.querySelector(".hscroll"));
const pathList = () => /** @type {HTMLElement} */ (document.querySelector(".path-list"));

/** Shows what the address names. The last navigation wins. */
async function showAddress() {
  const isLatest = loads();
  try {
    if (!isConnected) {
      subject = await ask(apiUrl("subject", selection()));
      isConnected = true;
      showNotation(subject);
      await poll();
      if (!isLatest()) return;
    }
    if (!isShown()) {
      showLoading(true);
      const { numbers } = readAddress();
      const known = shown ? sharedStates(shown.run, shown.numbers, numbers.numbers) : [];
      const run = await fetchRun(selection(), numbers, known);
      if (!isLatest()) return;
      // The old diagram stays until the new one arrives, so that its box keeps its scrolling.
      shown = { numbers, run, steps: stepsOf(run, numbers, subject), diagram: shown?.diagram ?? null };
      app().farthestStep(shown.steps.at(-1));
      showStatus();
      attempt(draw)();
    }
    showLoading(false);
    complain(null);
    document.querySelector("main")?.removeAttribute("hidden");
    showSelected();
    revealStep();
    document.querySelector(".main-flex-left > ul:last-child")?.scrollTo(0, 0);
  } catch (error) {
    if (isLatest()) refuse(error);
  }
}

/**
 * The page must show neither another run than its address names, nor the verdicts of a server that has stopped.
 * @param {unknown} error
 */
function refuse(error) {
  loads();
  polls();
  isConnected = false;
  shown = null;
  latest = null;
  showLoading(false);
  refuseAddress(error);
  document.querySelector("main")?.setAttribute("hidden", "");
}

function revealStep() {
  const selected = pathList().querySelector(".is-selected-state");
  if (selected) reveal(pathList(), selected, 20);
}

/** Fetches the diagram of the whole run, which all of its steps share. */
async function draw() {
  const drawn = shown;
  if (!drawn) return;
  drawn.diagram = await fetchDiagram(selection(), drawn.numbers, { width: DIAGRAM_WIDTH, colours: "dark" });
  await afterClick();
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
  const violation = rankedViolations(shown.run, subject, shown.numbers.property).at(0);
  const cycle = violation && !isSafety(subject.claims[violation.claim]) ? shown.run.cycle : null;
  const isReached = violation && selectedStep() >= (cycle ?? violation.step);
  fill($("violated"), isReached && `✗ This run violates “${subject.claims[violation.claim].title}”.`);
  fill($("explanation"), isReached && explanationOf(violation, shown.numbers, latest?.search ?? null, subject));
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
  /** @type {{ properties: { expectation: string, summary: string, name: string, discoveryPath?: string }[] }} */
  const status = new (Reflect.get(window, "Status"))(response);
  status.properties.forEach((property, place) => {
    const claim = response.claims[place];
    const reasons = response.search.verdicts[claim]?.holds === false ? [] : response.search.reasons[claim];
    // A tick next to a run that never reaches the goal would mislead.
    const isExempt = response.search.verdicts[claim]?.holds && shown?.run.states.at(-1)?.claims[claim].standing === "exempt";
    const verdict = response.verdicts[place];
    property.summary = isExempt ? `– Does not apply to this run. ${verdict.replace("✓ ", "Otherwise: ")}: ` : `${verdict}: `;
    property.discoveryPath &&= fragmentOfEvidence(property.discoveryPath, claim).replace("#/steps/", "");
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
    if (isLatest()) refuse(error);
    return;
  }
  await afterClick();
  if (!isLatest()) return;
  // Showing an equal status again would take the focus from its link.
  if (JSON.stringify(latest) !== JSON.stringify(response)) {
    latest = response;
    showStatus();
  }
  if (response.opens != null && mayOpenRun) location.hash = fragmentOfEvidence(response.opens, response.search.claim);
  untilNextPoll(response.is_running).then(() => (isLatest() ? poll() : undefined));
}

function addElements() {
  const parts = ["violated", "explanation", "events", "logs", "panels", "surroundings", "notation"];
  diagramBox().before(h("div", { id: "current", hidden: true }, parts.map((id) => h("div", { id, class: id === "notation" && "why" }))));
  document.querySelector("header")?.append(h("p", { id: "loading", role: "status", hidden: true }, "Loading …"));
  document.querySelector("header")?.after(h("p", { id: "error", role: "alert", hidden: true }));
  document.querySelector("h3 + ul")?.after(h("div", { id: "qualifications" }));
  document.head.append(h("link", { rel: "icon", href: "data:," }));
  document.querySelector("h1 a")?.setAttribute("href", INITIAL);
  // The diagram counts only the steps after "Init".
  pathList().setAttribute("start", "-1");
  // The verdicts of a search take space from the list.
  new ResizeObserver(revealStep).observe(pathList());
}

function handleInput() {
  app().isSameStateAsSelected = () => false;
  app().isCompleteState.subscribe(() => isShown() && showSelected());
  app().onKeyDown = (/** @type {unknown} */ _, /** @type {KeyboardEvent} */ event) => {
    if (!KEYS[event.key] || event.ctrlKey || event.altKey || event.metaKey) return true;
    moveBack(KEYS[event.key]);
  };
  // Chromium does not follow a link on a quick second click, although the link is another one by then.
  addEventListener("click", (event) => {
    const fragment = /** @type {Element} */ (event.target).closest("a[href^='#']")?.getAttribute("href");
    if (fragment && event.detail > 1) location.hash = fragment;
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
  } catch (error) {
    return refuse(error);
  }
  if (location.hash === "") history.replaceState(null, "", INITIAL);
  addEventListener("hashchange", () => {
    mayOpenRun = false;
    showAddress();
  });
  await showAddress();
}

const plainFetch = window.fetch.bind(window);
/** Stateright's requests have no query. They never get a response. */
window.fetch = (address, options) => (/^\/\.(states|status$)/.test(String(address)) ? new Promise(() => {}) : plainFetch(address, options));
// Stateright's script has run by then.
queueMicrotask(start);
