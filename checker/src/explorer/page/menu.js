// The menu that opens on a click in the picture, with the actions for a process, message or link.

import { actionButton, beyondBounds, boundedActions, disabledActions, waitingTimers } from "./actions.js";
import { hasLink } from "./cards.js";
import { $, h, refill } from "./dom.js";
import { currentState, page, subscribe } from "./store.js";

/** @type {{ key: string, contents: () => import("./dom.js").Child[] } | null} */
let shown = null;

const processNames = () => currentState().panels.filter(({ around }) => !around).map(({ name }) => name);

/** @param {number} process */
const nameOf = (process) => [...processNames(), ...(currentState().scene?.outside ?? [])][process] ?? `process ${process}`;

/** The messages to processes. Nobody receives the others, which only report an output. */
export const drawnMessages = () => (currentState().scene?.messages ?? []).filter(({ to }) => to < processNames().length);

/**
 * @param {Action} action
 * @param {InFlight} message
 */
export const isAbout = ({ intervention: it }, { from, to, words }) =>
  it != null && "words" in it && it.from === from && it.to === to && it.words === words;

/** @param {InFlight} message */
export const describeMessage = ({ from, to, words }) => `${words} from ${nameOf(from)} to ${nameOf(to)}`;

/**
 * The wanted actions that are enabled, and then those that a bound disables.
 * @param {(action: Action) => boolean} isWanted
 * @param {(action: Action) => string} label
 */
function choices(isWanted, label = ({ words }) => words) {
  const enabled = currentState().next.filter((next) => next.number != null && isWanted(next));
  // A plain crash comes before the crashes that also lose messages.
  enabled.sort((one, other) => one.words.length - other.words.length);
  const bounds = (page.bounds ?? []).filter(({ actions }) => actions.some(isWanted));
  return [
    ...enabled.map((next) => actionButton(next, label(next))),
    ...bounds.map((bound) => boundedActions(bound, bound.actions.filter(isWanted).map(label))),
  ];
}

/** @param {InFlight} message */
function whyUndeliverable(message) {
  const { next, panels, scene } = currentState();
  if (panels[message.to].down) return "The receiver is down.";
  if (next.some((action) => action.is_bounded && isAbout(action, message))) return "Delivering it would exceed the size of the model.";
  if (next.some((action) => action.kind === "delivery" && isAbout(action, message))) return "Delivering it changes nothing.";
  if (hasLink(scene?.blocked ?? [], message.from, message.to)) return "A partition blocks the link.";
  return "An earlier message on this link comes first, or the receiver is waiting for its disk.";
}

/** @param {InFlight} message */
export function messageMenu(message) {
  const isBroken = hasLink(currentState().scene?.blocked ?? [], message.from, message.to);
  const labels = { deliver: isBroken ? "lose it on the broken link" : "deliver", drop: "drop" };
  /** @param {"deliver" | "drop"} type */
  const offers = (type) => choices((action) => action.intervention?.type === type && isAbout(action, message), () => labels[type]);
  const deliveries = offers("deliver");
  const undeliverable = !deliveries.length && disabledActions(["deliver"], whyUndeliverable(message));
  return [h("h3", {}, describeMessage(message)), ...deliveries, undeliverable, ...offers("drop")];
}

/** @param {number} place */
export function processMenu(place) {
  /** @param {Action} action */
  const isOwn = ({ process, kind }) => process === place && kind !== "delivery";
  const requests = place < processNames().length ? [] : drawnMessages().filter(({ from }) => from === place);
  return [h("h3", {}, nameOf(place)), ...choices(isOwn), beyondBounds(isOwn), waitingTimers(place), ...requests.flatMap(messageMenu)];
}

/**
 * @param {number} one
 * @param {number} other
 */
export function linkMenu(one, other) {
  /** @param {Link[]} links */
  const hasEither = (links) => hasLink(links, one, other) || hasLink(links, other, one);
  const { scene } = currentState();
  const actions = choices(({ intervention: it }) =>
    (it?.type === "partition" ? hasEither(it.blocked) : it?.type === "heal" && hasEither(scene?.blocked ?? [])));
  const messages = drawnMessages().filter(({ from, to }) => hasEither([[from, to]]));
  return [h("h3", {}, `the link between ${nameOf(one)} and ${nameOf(other)}`), ...actions, ...messages.flatMap(messageMenu)];
}

/** The element of the picture whose menu is open. */
const owner = () => /** @type {HTMLElement[]} */ ([...$("cluster").querySelectorAll("[data-key]")]).find((it) => it.dataset.key === shown?.key);

function showMenu() {
  const [menu, anchor] = [$("menu"), owner()?.getBoundingClientRect()];
  if (!shown || !anchor) return;
  const contents = shown.contents().filter(Boolean);
  const isLoading = !page.bounds;
  const why = "No action is available here.";
  refill(menu, contents, contents.length === 1 && !isLoading && h("p", { class: "why" }, why));
  menu.hidden = false;
  const left = anchor.left + anchor.width / 2 - menu.offsetWidth / 2;
  const top = anchor.top + anchor.height / 2 + 16;
  menu.style.left = `${scrollX + Math.max(4, Math.min(left, document.documentElement.clientWidth - menu.offsetWidth - 4))}px`;
  menu.style.top = `${scrollY + Math.max(4, Math.min(top, innerHeight - menu.offsetHeight - 4))}px`;
}

/**
 * @param {string} key The `data-key` of the element that was clicked.
 * @param {() => import("./dom.js").Child[]} contents
 */
export function openMenu(key, contents) {
  shown = { key, contents };
  showMenu();
  /** @type {HTMLElement} */ ($("menu").querySelector("button:enabled") ?? $("menu")).focus({ preventScroll: true });
}

function closeMenu() {
  if ($("menu").contains(document.activeElement)) owner()?.focus({ preventScroll: true });
  $("menu").hidden = true;
  shown = null;
}

addEventListener("keydown", (event) => event.key === "Escape" && closeMenu());
addEventListener("pointerdown", (event) => $("menu").contains(/** @type {Node} */ (event.target)) || closeMenu());
subscribe("user", closeMenu);
subscribe("step", closeMenu);
subscribe("bounds", showMenu);
