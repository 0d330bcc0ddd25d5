// The Explorer's page. The URL holds its whole state: the model before the #, and after it the run,
// its cycle and the current step: ?model=raft&mutant=figure-8#/steps/0/1/1/1?at=2

const $ = (id) => document.getElementById(id);

/** An element with attributes and children. Texts are never read as HTML. */
function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  element.append(...children.flat().filter((child) => child != null));
  return element;
}

const count = (number) => number.toLocaleString("en");

/** What is shown. `run` is as the server tells it; `numbers` are its actions. */
const page = { tour: null, subject: null, models: [], numbers: [0], cycle: null, at: 0, run: null, search: null, follow: null, timer: null };

async function ask(path, method = "GET") {
  const response = await fetch(path, { method });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}

/** A path of the API, about the model that the address names. */
function api(path, parameters = {}) {
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(parameters)) if (value != null) query.set(name, value);
  return `/api/${path}?${query}`;
}

/** Numbers the questions of one kind, so that an answer that comes late is not shown in place of a newer one. */
const latest = {};
const isLatest = (kind, number) => latest[kind] === number;
const number = (kind) => (latest[kind] = (latest[kind] ?? 0) + 1);

function complain(error) {
  $("error").textContent = error?.message ?? "";
  $("error").hidden = !error;
}

const attempt = (act) => async (...given) => {
  try {
    complain(null);
    await act(...given);
  } catch (error) {
    complain(error);
  }
};

// Addresses

function addressOf(numbers, cycle, at) {
  const parameters = new URLSearchParams();
  if (cycle != null) parameters.set("cycle", cycle);
  if (at != null && at !== numbers.length - 1) parameters.set("at", at);
  const query = parameters.size ? `?${parameters}` : "";
  return `#/steps/${numbers.join("/")}${query}`;
}

/** A run as the API writes it: 0/3/1, or 0/3/1?cycle=1. */
function readRun(text) {
  const [numbers, cycle] = text.split("?cycle=");
  return { numbers: numbers.split("/").map(Number), cycle: cycle == null ? null : Number(cycle) };
}

function go(numbers, cycle, at) {
  page.follow = null;
  const address = addressOf(numbers, cycle, at);
  if (address === location.hash) return attempt(open)();
  location.hash = address;
}

/** Shows another state of the same run; the browser's history is for runs. */
function move(at) {
  complain(null);
  page.at = Math.max(0, Math.min(at, page.run.states.length - 1));
  history.replaceState(null, "", addressOf(page.numbers, page.cycle, page.at));
  show();
}

async function open() {
  const asked = number("run");
  const [path, query] = location.hash.replace(/^#\/steps\//, "").split("?");
  const parameters = new URLSearchParams(query);
  const numbers = path && path !== "#" ? path.split("/").map(Number) : [0];
  const cycle = parameters.has("cycle") ? Number(parameters.get("cycle")) : null;
  const run = await ask(api(`run/${numbers.join("/")}`, { cycle })).catch((error) => {
    if (isLatest("run", asked)) throw error;
  });
  if (!isLatest("run", asked)) return;
  pause();
  Object.assign(page, { numbers, cycle, run });
  const at = parseInt(parameters.get("at"), 10);
  page.at = at >= 0 ? Math.min(at, numbers.length - 1) : numbers.length - 1;
  showSteps();
  show();
  linkStateright();
  await draw();
}

// The run

function showSteps() {
  const { states, cycle, fairness = [], initial_states: initial } = page.run;
  const step = (state, at) =>
    h("li", {}, h("button", { "data-at": at, onclick: () => move(at) },
      h("span", { class: "number" }, at ? String(at) : ""), h("span", {}, state.action?.words ?? "start")));
  const steps = states.map(step);
  const begins = cycle == null ? steps.length : cycle + 1;
  const list = h("ol", { class: "steps" }, steps.slice(0, begins));
  const loops = begins < steps.length;
  if (loops) {
    list.append(h("li", { class: "cycle" }, h("p", {}, "these steps repeat forever"), h("ol", { class: "steps" }, steps.slice(begins))));
  }
  $("steps").replaceChildren(list);
  if (initial > 1) {
    const starts = [...Array(initial).keys()].map((start) =>
      h("option", { value: start, selected: start === page.numbers[0] }, `${start + 1} of ${initial}`));
    const select = h("select", { onchange: (event) => go([Number(event.target.value)]) }, starts);
    $("steps").prepend(h("label", {}, "initial state ", select));
  }
  const kept = fairness.map(({ title, strength, words }) => h("li", {}, `${title} (${strength} fairness): ${words}`));
  const isFair = fairness.every(({ kept }) => kept);
  const why = !isFair
    ? "This run cannot continue like this forever, because it is not fair:"
    : loops
      ? "The run returns to the state before the bracket, or to one that the model treats as equivalent. The cycle can repeat forever, and it is fair:"
      : "The run stutters forever: no fair action is enabled in its last state. Other actions may be enabled, but they need not be taken.";
  $("loop").replaceChildren(...(cycle == null ? [] : [h("p", {}, why), ...(loops || !isFair ? [h("ul", {}, kept)] : [])]));
}

function show() {
  const { states } = page.run;
  const state = states[page.at];
  const before = page.at ? states[page.at - 1] : null;
  $("place").textContent = `step ${page.at} of ${states.length - 1}`;
  for (const button of $("steps").querySelectorAll("button")) {
    const isHere = Number(button.dataset.at) === page.at;
    if (isHere) button.setAttribute("aria-current", "step");
    else button.removeAttribute("aria-current");
    if (isHere) button.scrollIntoView({ block: "nearest" });
  }
  for (const [id, isAtEnd] of [["first", !page.at], ["back", !page.at], ["forward", page.at === states.length - 1], ["last", page.at === states.length - 1]]) {
    $(id).disabled = isAtEnd;
  }
  showTour();
  showPanels(state, before);
  showNext(state);
  showClaims(state);
  markDiagram();
}

function pause() {
  clearInterval(page.timer);
  page.timer = null;
  $("play").setAttribute("aria-pressed", "false");
  $("play").textContent = "play";
}

function play() {
  if (page.timer) return pause();
  const last = () => page.run.states.length - 1;
  if (page.at === last()) move(0);
  $("play").setAttribute("aria-pressed", "true");
  $("play").textContent = "pause";
  page.timer = setInterval(() => {
    const loops = page.cycle != null && page.cycle < last();
    if (page.at < last()) move(page.at + 1);
    else if (loops) move(page.cycle + 1);
    else pause();
  }, 900);
}

// Tours

const isOfRun = (stop) => {
  const { numbers, cycle } = readRun(stop.run);
  return new URLSearchParams(stop.subject).toString() === new URLSearchParams(location.search).toString()
    && numbers.join() === page.numbers.join() && cycle === page.cycle;
};

function addressOfStop(stop) {
  const { numbers, cycle } = readRun(stop.run);
  return `/?${new URLSearchParams(stop.subject)}${addressOf(numbers, cycle, stop.at)}`;
}

function openStop(stop) {
  if (isOfRun(stop)) move(stop.at);
  else location.assign(addressOfStop(stop));
}

/** The text of a tour at the state that is shown: the last one on the way to it. */
function showTour() {
  const { tour } = page;
  $("tour").hidden = !tour;
  if (!tour) return;
  const here = tour.stops.findLastIndex((stop) => isOfRun(stop) && stop.at <= page.at);
  const to = (place, label) => h("button", { onclick: () => openStop(tour.stops[place]), disabled: !tour.stops[place] }, label);
  $("tour").replaceChildren(
    h("h2", {}, tour.title),
    h("p", {}, here < 0 ? "You have left the tour." : tour.stops[here].text),
    here < 0 ? to(0, "restart the tour") : to(here - 1, "back"), " ",
    here < 0 ? "" : to(here + 1, "next"), " ",
    h("span", {}, here < 0 ? "" : `${here + 1} of ${tour.stops.length}`));
}

async function openTour() {
  const query = new URLSearchParams(location.search);
  page.tour = query.has("tour") ? await ask(`/api/tour?${query}`) : null;
  const [first] = page.tour?.stops ?? [];
  // An address may name the tour alone.
  if (first && !location.hash) location.replace(addressOfStop(first));
}

// The state

function showPanels(state, before) {
  const show = ({ around }) => state.panels.filter((panel) => Boolean(panel.around) === around)
    .map((panel) => showPanel(panel, before && (before.panels.find(({ name }) => name === panel.name) ?? { facts: [] })));
  $("panels").replaceChildren(...show({ around: false }));
  $("surroundings").replaceChildren(...show({ around: true }));
}

function showPanel(panel, before) {
  const has = before && JSON.stringify(panel) !== JSON.stringify(before);
  const facts = panel.facts.map((fact, place) => {
    const alike = (other) => other.name === fact.name;
    const nth = panel.facts.slice(0, place).filter(alike).length;
    const old = before?.facts.filter(alike)[nth];
    return h("div", {}, fact.name && h("dt", { title: fact.meaning }, fact.name), h("dd", {}, showValue(fact.value, before ? old?.value ?? {} : null)));
  });
  const classes = [has ? "changed" : "", panel.down ? "down" : ""].join(" ").trim();
  return h("article", { class: classes || null, "aria-label": panel.name },
    h("h3", {}, panel.name), facts.length ? h("dl", { class: "pairs" }, facts) : h("p", {}, "empty"));
}

/** Marks what a step has changed: `old` is the value before it, or null at the start. */
const marked = (isNew, ...content) => (isNew ? h("mark", { title: "changed by this step" }, ...content) : content);

function showValue(value, old) {
  if (value.words != null) return marked(old && old.words !== value.words, value.words);
  if (value.lines) return value.lines.map((line) => h("p", {}, marked(old && !old.lines?.includes(line), line)));
  if (value.log) return showLog(value.log, old?.log ?? (old && { entries: [], marks: [] }));
  return showTree(value.tree, old && (old.tree ?? {}));
}

function showTree(tree, old) {
  if (typeof tree === "string") return marked(old && old !== tree, tree);
  // Parts without a name may be of a set, which has no order.
  const isSame = (part, other) => (part.label ? other.label === part.label : JSON.stringify(other) === JSON.stringify(part));
  const parts = tree.parts.map((part) => {
    const same = old?.parts?.find((other) => isSame(part, other));
    return h("li", {}, part.label ? `${part.label}: ` : "", showTree(part.value, old && (same?.value ?? {})));
  });
  return [marked(old && tree.name && old.name !== tree.name, tree.name), parts.length ? h("ul", { class: "tree" }, parts) : tree.name ? "" : "empty"];
}

function showLog(log, old) {
  const names = new Map();
  for (const { index, name } of log.marks) names.set(index, [...(names.get(index) ?? []), name]);
  const last = Math.max(log.snapshot + log.entries.length, ...log.marks.map((mark) => mark.index));
  const cells = [];
  for (let index = Math.min(log.snapshot, ...log.marks.map((mark) => mark.index)); index <= last; index++) {
    const entry = log.entries[index - log.snapshot - 1];
    const marks = names.get(index);
    if (!entry && !marks && index !== log.snapshot) continue;
    const same = old?.entries[index - old.snapshot - 1];
    const isNew = old && entry && JSON.stringify(same) !== JSON.stringify(entry);
    const oldMarks = old?.marks.filter((mark) => mark.index === index).map((mark) => mark.name) ?? [];
    const content = entry
      ? h("div", { class: entry.durable ? "entry" : "entry volatile", style: `background: var(--term${entry.term % 6})`, title: entry.durable ? "on disk" : "not yet on disk" },
        h("span", { class: "term" }, `term ${entry.term}`), marked(isNew, entry.words))
      : h("div", {}, index && index <= log.snapshot ? "in the snapshot" : "–");
    cells.push(h("li", {}, h("span", { class: "index" }, String(index)), content,
      (marks ?? []).map((name) => h("span", { class: "marks" }, marked(old && !oldMarks.includes(name), name)))));
  }
  return h("ol", { class: "log" }, cells);
}

// Next actions

function take(number) {
  go([...page.numbers.slice(0, page.at + 1), number]);
}

function showNext(state) {
  const changes = state.next.filter((next) => next.number != null);
  const idle = state.next.filter((next) => next.number == null && !next.panic);
  const panics = state.next.filter((next) => next.panic);
  const unfair = "No fairness assumption covers this action, so it may never be taken.";
  const button = (next) => h("button", { onclick: () => take(next.number), title: next.fair ? null : unfair }, next.words);
  const group = (name, actions, faults) =>
    actions.length ? [h("fieldset", { class: faults ? "faults" : null }, h("legend", {}, name), actions.map(button))] : [];
  const isFault = (next) => next.kind === "fault";
  const of = (place) => changes.filter((next) => next.process === place && !isFault(next));
  const groups = state.panels.flatMap((panel, place) => group(panel.name, of(place)));
  groups.push(...group(groups.length ? "other actions" : "actions", of(undefined)), ...group("faults and recoveries", changes.filter(isFault), true));
  groups.push(...panics.map((next) => h("p", { class: "violated" }, `${next.words}: the model panics with “${next.panic}”`)));
  if (!groups.length) groups.push(h("p", {}, "No action changes this state."));
  if (idle.length) {
    groups.push(h("details", {}, h("summary", {}, `actions without effect (${idle.length})`), idle.map((next) => h("p", {}, next.words))));
  }
  $("next").replaceChildren(...groups);
}

// Properties

const STANDINGS = {
  holds: "✓ holds here", violated: "✗ violated", example: "★ example", elsewhere: "· not here", pending: "… pending", met: "✓ met", idle: "· not triggered",
};

/** A mutant is expected to violate one property that the correct protocol satisfies. */
const shouldHold = (claim) => claim.expected && page.subject.about.mutant?.breaks !== claim.name;
const violation = (claim) => (shouldHold(claim) ? "violated" : "violated (expected)");

function showClaims(state) {
  const { claims } = page.subject;
  const violated = claims.filter((_, place) => state.claims[place].standing === "violated");
  const beliefs = state.panels.filter((panel) => panel.belief).map((panel) => [h("b", {}, panel.name), `: ${panel.belief}. `]);
  $("violated").replaceChildren(...violated.map((claim) => h("p", {}, h("strong", {}, `${violation(claim)}: `), claim.title)),
    ...(violated.length && beliefs.length ? [h("p", {}, beliefs.flat())] : []));
  $("claims").replaceChildren(...claims.map((claim, place) => {
    const { standing, words } = state.claims[place];
    return h("li", {}, h("span", { class: `standing ${standing}` }, STANDINGS[standing]), " ", claim.title,
      h("p", { class: "why" }, `${claim.kind}: ${words}. `, verdict(claim, place)));
  }));
}

const isExample = (claim) => claim.kind === "sometimes" || claim.kind === "some step";

/** The verdict on a property, with a button that starts a search or opens its result. */
function verdict(claim, place) {
  const found = page.search?.verdicts[place];
  if (!found) {
    const label = isExample(claim) ? "find an example" : shouldHold(claim) ? "search for a violation" : "find the counterexample";
    return ["Search verdict: undecided. ", h("button", { onclick: attempt(() => search(place, true)) }, label)];
  }
  const outcome = found.vacuous ? "holds vacuously" : found.holds ? "holds" : violation(claim);
  const all = found.run ? "" : ` All ${count(found.states)} states were searched.`;
  const surprise = found.holds === shouldHold(claim) ? "" : ", which is UNEXPECTED";
  const label = isExample(claim) ? "open the example" : "open the counterexample";
  return [`Search verdict: ${outcome}${surprise}.${all} `, found.run ? h("button", { onclick: () => openFound(found) }, label) : null];
}

function openFound(found) {
  const { numbers, cycle } = readRun(found.run);
  go(numbers, cycle);
}

async function search(claim, follow) {
  page.follow = follow ? claim : null;
  page.search = await ask(api("search", { claim }), "POST");
  await watch();
}

async function watch() {
  showSearch();
  while (page.search.running) {
    await new Promise((resume) => setTimeout(resume, 250));
    page.search = await ask(api("search"));
    showSearch();
  }
  showExamples();
  if (page.run) showClaims(page.run.states[page.at]);
  const found = page.follow != null && page.search.verdicts[page.follow];
  page.follow = null;
  if (found?.run) openFound(found);
}

function showSearch() {
  const { running, states, depth, seconds, stopped, exhausted, claim } = page.search;
  const far = `${count(states)} states, depth ${depth}, ${seconds.toFixed(1)} s`;
  const about = claim == null ? "all properties" : page.subject.claims[claim].title;
  const check = h("button", { onclick: attempt(() => search(null, false)) }, "check all properties");
  const stop = h("button", { onclick: attempt(() => ask(api("stop"), "POST")) }, "stop");
  const outcome = exhausted ? `The search visited every state: ${far}.` : stopped ? `The search stopped ${stopped}: ${far}.` : "";
  $("search").replaceChildren(...(running ? [h("progress", { "aria-label": "searching" }), `Searching (${about}): ${far} `, stop] : [outcome, " ", check]));
}

function showExamples() {
  const { about, claims } = page.subject;
  const buttons = claims.flatMap((claim, place) => {
    const found = page.search?.verdicts[place];
    const sees = isExample(claim) ? "example: " : "counterexample: ";
    const isToSee = isExample(claim) || !claim.expected || (found && !found.holds) || about.mutant?.breaks === claim.name;
    const act = () => (found?.run ? openFound(found) : search(place, true));
    return isToSee ? [h("button", { onclick: attempt(act) }, sees + claim.title)] : [];
  });
  const model = page.models.find((model) => model.model === about.model);
  const mutants = (model?.mutants ?? []).map(({ mutant, summary }) => h("a", { href: subjectAddress(about.model, "mutant", mutant) }, `${mutant}: ${summary}`));
  $("examples").replaceChildren(...buttons, ...(mutants.length ? [h("details", {}, h("summary", {}, `mutants with a planted bug (${mutants.length})`), mutants)] : []));
}

// The diagram

const isLight = matchMedia("(prefers-color-scheme: light)");

async function draw() {
  if (page.isWithoutDiagram) return;
  const width = Math.floor($("diagram-section").clientWidth) - 2;
  const query = { width, colours: isLight.matches ? "light" : "dark", cycle: page.cycle };
  const address = api(`diagram/${page.numbers.join("/")}`, query);
  const asked = number("diagram");
  const response = await fetch(address);
  const diagram = await response.text();
  if (!isLatest("diagram", asked)) return;
  page.isWithoutDiagram = !response.ok;
  $("diagram-section").hidden = !response.ok;
  if (!response.ok) return;
  $("export").href = address;
  // The server has escaped all texts in it.
  $("diagram").innerHTML = diagram;
  keepNames($("diagram").querySelector("svg"));
  for (const beat of $("diagram").querySelectorAll(".quorate-beat")) {
    beat.addEventListener("click", () => move(Number(beat.dataset.step)));
  }
  markDiagram();
}

/** Lets the names of the lanes stay in view: a copy lies over them. */
function keepNames(svg) {
  const names = svg.cloneNode(false);
  const height = Math.min(...[...svg.querySelectorAll(".quorate-lane")].map((lane) => lane.y1.baseVal.value));
  names.setAttribute("height", height);
  names.setAttribute("viewBox", `0 0 ${svg.viewBox.baseVal.width} ${height}`);
  names.setAttribute("aria-hidden", "true");
  names.append(...[...svg.querySelectorAll(".quorate-name")].map((name) => name.cloneNode(true)));
  $("diagram").prepend(h("div", { class: "names" }, names));
}

function markDiagram() {
  let first = null;
  for (const beat of $("diagram").querySelectorAll(".quorate-beat")) {
    const isHere = Number(beat.dataset.step) === page.at;
    beat.classList.toggle("here", isHere);
    if (isHere) first ??= beat;
  }
  if (first) $("diagram").scrollTop = Math.max(0, first.y.baseVal.value - 120);
}

// Models

function subjectAddress(model, kind, name) {
  return `/?${new URLSearchParams({ model, [kind]: name })}`;
}

/** Stateright's page of the same run. */
function linkStateright() {
  $("stateright").href = `/stateright/${location.search}#/steps/${page.numbers.join("/")}`;
}

function showSubject() {
  const { about } = page.subject;
  const name = about.mutant ? `mutant ${about.mutant.mutant}` : about.instance;
  document.title = `${about.model}, ${name} – Explorer`;
  $("about").textContent = about.mutant
    ? `Bug: ${about.mutant.summary}. Instance: ${about.instance}. Expected violation: ${about.mutant.breaks_title}.`
    : about.summary;
  const option = (value, text, selected) => h("option", { value, selected }, text);
  const isListed = page.models.some(({ model }) => model === about.model);
  const others = isListed ? page.models : [{ model: about.model, instances: [], mutants: [] }, ...page.models];
  $("model").replaceChildren(...others.map(({ model }) => option(model, model, model === about.model)));
  const { instances, mutants } = others.find(({ model }) => model === about.model);
  const isNamed = about.mutant || instances.some(({ instance }) => instance === about.instance);
  const groups = [
    h("optgroup", { label: "instances" }, isNamed ? [] : option("", about.instance, true),
      instances.map(({ instance, summary }) => option(`instance ${instance}`, `${instance}: ${summary}`, !about.mutant && instance === about.instance))),
    h("optgroup", { label: "mutants" }, mutants.map(({ mutant }) => option(`mutant ${mutant}`, mutant, mutant === about.mutant?.mutant))),
  ];
  $("subject").replaceChildren(...groups);
  const tours = others.flatMap(({ model, tours = [] }) => tours.map(({ tour, title }) => ({ model, tour, title })));
  const current = new URLSearchParams(location.search).get("tour");
  $("tours").replaceChildren(option("", "choose", !current),
    ...tours.map(({ model, tour, title }) => option(new URLSearchParams({ model, tour }), title, tour === current && model === about.model)));
  $("tours").parentElement.hidden = !tours.length;
}

function choose(event) {
  const [kind, name] = event.target.value.split(" ");
  if (name) location.assign(subjectAddress(page.subject.about.model, kind, name));
}

// Keys and events

const KEYS = {
  ArrowLeft: () => move(page.at - 1), ArrowRight: () => move(page.at + 1), Home: () => move(0), End: () => move(Infinity), " ": play,
};

function press(event) {
  const isTyping = event.target.closest("select, input, summary") || (event.key === " " && event.target.closest("button, a"));
  if (isTyping || event.ctrlKey || event.altKey || event.metaKey || !KEYS[event.key] || !page.run) return;
  event.preventDefault();
  KEYS[event.key]();
}

async function begin() {
  [page.subject, page.models, page.search] = await Promise.all([ask(api("subject")), ask("/api/models"), ask(api("search"))]);
  showSubject();
  await openTour();
  await attempt(open)();
  showExamples();
  const { about, claims } = page.subject;
  const breaks = claims.findIndex((claim) => claim.name === about.mutant?.breaks);
  // A mutant opens at its counterexample.
  if (breaks >= 0 && !location.hash) await search(breaks, true);
  else await watch();
}

$("first").onclick = () => move(0);
$("back").onclick = () => move(page.at - 1);
$("forward").onclick = () => move(page.at + 1);
$("last").onclick = () => move(Infinity);
$("play").onclick = play;
$("model").onchange = (event) => location.assign(`/?${new URLSearchParams({ model: event.target.value })}`);
$("subject").onchange = choose;
$("tours").onchange = (event) => location.assign(`/?${event.target.value}`);
document.addEventListener("keydown", press);
addEventListener("hashchange", attempt(open));
isLight.addEventListener("change", attempt(draw));
let width = innerWidth;
addEventListener("resize", () => {
  if (innerWidth !== width) attempt(draw)();
  width = innerWidth;
});
attempt(begin)();
