// The picture of the cluster: processes in the colours of their roles, links and messages in flight.

import { hasLink, headline, roleOf } from "./cards.js";
import { $, h, refill, svg } from "./dom.js";
import { makesProgress } from "./findings.js";
import { ballotOf } from "./logs.js";
import { describeMessage, drawnMessages, isAbout, linkMenu, messageMenu, openMenu, processMenu } from "./menu.js";
import { along, curveOf, leastHeight, placeMessages, placeProcesses } from "./placement.js";
import { announce, currentState, isOpen, page, subscribe } from "./store.js";

/** @typedef {import("./placement.js").Box} Box */

/** Well-known roles have fixed colours. The others take turns. */
const ROLES = ["follower", "candidate", "leader"];
const COLOURS = 6;
const LABEL_MAX = 16;
/** The picture names at most this many messages. */
const NAMED_MAX = 8;

/** @param {Panel} panel The role and the term or ballot, or else the first facts. */
export function statusOf(panel) {
  if (panel.down) return "down";
  const term = panel.facts.find(({ name }) => name === "currentTerm");
  if (term) return `${roleOf(panel)}, term ${headline(term)}`;
  const ballot = ballotOf(panel);
  if (ballot) return `${roleOf(panel)}, ballot ${headline(ballot)}`;
  const facts = panel.facts.filter((fact) => !["", "nothing", "none"].includes(headline(fact)));
  const fact = facts.find(({ name }) => ["phase", ""].includes(name)) ?? facts.findLast(({ name }) => !/^(pending|timers|on disk)/.test(name));
  return fact ? `${fact.name} ${headline(fact)}`.trim() : "";
}

/** @param {Box} box */
const position = ({ x, y, width, height }) => `left:${x - width / 2}px;top:${y - height / 2}px;width:${width}px;height:${height}px`;

/**
 * The attributes of an element that opens a menu. Opening one pauses Play.
 * @param {string} key
 * @param {() => import("./dom.js").Child[]} contents
 */
function opensMenu(key, contents) {
  const onclick = () => {
    announce("user");
    openMenu(key, contents);
  };
  return { "data-key": key, "aria-haspopup": "dialog", onclick };
}

/**
 * @param {Panel[]} panels
 * @param {Box[]} boxes
 */
function processes(panels, boxes) {
  const roles = [...new Set([...ROLES, ...page.run.states.flatMap((state) => state.panels.filter(({ around }) => !around).map(roleOf))])];
  return panels.map((panel, place) => {
    const colour = panel.around ? "outsider" : panel.down ? "down" : `role${roles.indexOf(roleOf(panel)) % COLOURS}`;
    const hasActed = currentState().action?.process === place;
    const attributes = { class: `process ${colour}${hasActed ? " acted" : ""}`, style: position(boxes[place]), title: panel.belief };
    return h("button", { ...attributes, ...opensMenu(panel.name, () => processMenu(place)) },
      h("b", {}, panel.name), " ", h("span", {}, statusOf(panel)));
  });
}

/**
 * Marks the direction in which a link is broken. It is off the middle, where links cross.
 * @param {Box} from
 * @param {Box} to
 */
function arrowhead(from, to) {
  const { x, y, angle } = along(curveOf(from, to), 0.55);
  return svg("polygon", { points: "-9,-7 9,0 -9,7", style: `translate:${x}px ${y}px;rotate:${angle}rad` });
}

/**
 * Whether delivering a message is possible, changes something, and is no repetition.
 * @param {InFlight} message
 */
function isLive(message) {
  const { scene, next } = currentState();
  return !hasLink(scene?.blocked ?? [], message.from, message.to)
    && next.some((action) => makesProgress(action) && action.kind === "delivery" && isAbout(action, message));
}

/**
 * The links that carry a message or are broken.
 * @param {Scene} scene
 * @param {Panel[]} panels
 * @param {Box[]} boxes
 */
function links(scene, panels, boxes) {
  return boxes.flatMap((from, one) => boxes.slice(0, one).map((to, other) => {
    /** @type {Link[]} */
    const directions = [[one, other], [other, one]];
    const blocked = directions.filter((link) => hasLink(scene.blocked, ...link));
    const broken = blocked.length ? blocked : directions.filter((link) => hasLink(scene.breaking ?? [], ...link));
    const messages = drawnMessages().filter((message) => hasLink(directions, message.from, message.to));
    if (!broken.length && !messages.length) return null;
    const oneWay = broken.length === 1 ? broken[0] : null;
    const name = `link between ${panels[other].name} and ${panels[one].name}`;
    const opens = opensMenu(name, () => linkMenu(other, one));
    /** @param {Event} event */
    const onkeydown = (event) => {
      if (!["Enter", " "].includes(/** @type {KeyboardEvent} */ (event).key)) return;
      event.preventDefault();
      opens.onclick();
    };
    const { start, bend, end } = curveOf(from, to);
    const ends = { d: `M${start.x} ${start.y}Q${bend.x} ${bend.y} ${end.x} ${end.y}` };
    const [kind, condition] = blocked.length ? ["blocked", ", blocked"] : broken.length ? ["breaking", ", broken after stabilisation"] : [messages.some(isLive) ? "" : "idle", ""];
    const remark = oneWay ? `${condition} from ${panels[oneWay[0]].name} to ${panels[oneWay[1]].name}` : condition;
    const attributes = { class: `link ${kind}`.trim(), role: "button", tabindex: 0, onkeydown };
    return svg("g", { ...attributes, ...opens, "aria-label": name + remark },
      svg("title", {}, name + remark), svg("path", { class: "target", ...ends }), oneWay && arrowhead(boxes[oneWay[0]], boxes[oneWay[1]]), svg("path", ends));
  }));
}

/**
 * A button beside a link, for one message or for several.
 * @typedef {object} Chip
 * @property {number} from
 * @property {number} to
 * @property {InFlight[]} messages
 * @property {string} label
 */

/**
 * @param {InFlight} message
 * @returns {Chip} A chip with the message's first word.
 */
function namedChip(message) {
  const name = message.words.match(/^[\p{L}\d-]+/u)?.[0] ?? message.words;
  return { from: message.from, to: message.to, messages: [message], label: name.slice(0, LABEL_MAX) };
}

/**
 * @param {InFlight[]} all
 * @returns {Chip[]} A chip for each direction of each link, with its number of messages.
 */
function countingChips(all) {
  const byLink = Map.groupBy(all, ({ from, to }) => `${from} ${to}`);
  return [...byLink.values()].map((messages) => ({ from: messages[0].from, to: messages[0].to, messages, label: `${messages.length}` }));
}

/**
 * Names every message if there is room. Otherwise leaves out the hollow ones, and then only counts the others.
 * @param {Box[]} boxes
 */
function messageButtons(boxes) {
  const { clientWidth, clientHeight } = $("cluster");
  const known = drawnMessages().filter(({ from, to }) => boxes[from] && boxes[to]);
  const live = known.filter(isLive);
  const all = [...live, ...known.filter((message) => !live.includes(message))];
  /** @param {Chip[]} chips */
  const place = (chips, mayStray = false) =>
    placeMessages(chips.map((chip) => ({ ...chip, width: 7 * chip.label.length + 26 })), boxes, clientWidth, clientHeight, mayStray);
  const named = [all, live].map((some) => some.map(namedChip)).find((chips) => chips.length <= NAMED_MAX && !place(chips).includes(null));
  const chips = named ?? countingChips(live);
  const placed = place(chips, true);
  const buttons = chips.map(({ from, to, messages, label }, index) => {
    const [box, title] = [placed[index], messages.map(describeMessage).join("\n")];
    const arrow = h("span", { class: "arrow", "aria-hidden": "true", style: `rotate:${along(curveOf(boxes[from], boxes[to]), 0.5).angle}rad` });
    const attributes = { class: live.includes(messages[0]) ? "message" : "message idle", title, "aria-label": `${label}: ${title}` };
    return box && h("button", { ...attributes, style: position(box), ...opensMenu(`${index} ${title}`, () => messages.flatMap(messageMenu)) }, arrow, label);
  });
  const hidden = known.length - chips.filter((_, index) => placed[index]).flatMap((chip) => chip.messages).length;
  const notes = [!named && "Numbers count messages.", hidden > 0 && `${hidden} more in flight: click a link.`].filter(Boolean);
  return [...buttons, notes.length > 0 && h("p", { class: "more" }, notes.join(" "))];
}

/**
 * The senders that are no processes, such as a client, unless they send nothing in this run.
 * @param {number} first The number of processes.
 * @returns {Panel[]}
 */
function outsiders(first) {
  const senders = page.run.states.flatMap((state) => state.scene?.messages.map(({ from }) => from) ?? []);
  const names = currentState().scene?.outside ?? [];
  return names.filter((_, place) => senders.some((sender) => sender >= first + place)).map((name) => ({ name, facts: [], around: true }));
}

function showPicture() {
  if (!isOpen()) return;
  const [{ scene, panels: all }, cluster] = [currentState(), $("cluster")];
  const panels = all.filter(({ around }) => !around);
  panels.push(...outsiders(panels.length));
  cluster.hidden = !scene && panels.length < 2;
  $("hint").hidden = cluster.hidden || page.at > 0 || page.tour != null;
  if (cluster.hidden) return;
  cluster.style.minHeight = `${leastHeight(panels, cluster.clientWidth)}px`;
  const boxes = placeProcesses(panels, cluster.clientWidth, cluster.clientHeight);
  refill(cluster,
    scene && svg("svg", { role: "group", "aria-label": "Links" }, links(scene, panels, boxes)),
    processes(panels, boxes),
    scene && messageButtons(boxes));
}

// The other parts of the step determine the picture's height, so they come first.
subscribe("step", () => queueMicrotask(showPicture));
new ResizeObserver(showPicture).observe($("cluster"));
