// The picture of the cluster: processes in the colours of their roles, links and messages in flight.

import { headline, roleOf } from "./cards.js";
import { $, h, refill, svg } from "./dom.js";
import { makesProgress } from "./findings.js";
import { ballotOf } from "./logs.js";
import { describeMessage, drawnMessages, hasLink, isAbout, linkMenu, messageMenu, openMenu, processMenu } from "./menu.js";
import { placeMessages, placeProcesses } from "./placement.js";
import { announce, currentState, isOpen, page, subscribe } from "./store.js";

/** @typedef {import("./placement.js").Box} Box */

/** Well-known roles have fixed colours. The others take turns. */
const ROLES = ["follower", "candidate", "leader"];
const COLOURS = 6;
const LABEL_MAX = 16;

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
 * @param {Scene} scene
 * @param {Panel[]} panels
 * @param {Box[]} boxes
 */
function links(scene, panels, boxes) {
  return boxes.flatMap((from, one) => boxes.slice(0, one).map((to, other) => {
    const isBlocked = hasLink(scene.blocked, one, other) || hasLink(scene.blocked, other, one);
    const breaks = hasLink(scene.breaking ?? [], one, other) || hasLink(scene.breaking ?? [], other, one);
    const name = `link between ${panels[other].name} and ${panels[one].name}`;
    const opens = opensMenu(name, () => linkMenu(other, one));
    /** @param {Event} event */
    const onkeydown = (event) => {
      if (!["Enter", " "].includes(/** @type {KeyboardEvent} */ (event).key)) return;
      event.preventDefault();
      opens.onclick();
    };
    const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
    const [kind, remark] = isBlocked ? ["blocked", ", blocked"] : breaks ? ["breaking", ", broken after stabilisation"] : ["", ""];
    const attributes = { class: `link ${kind}`.trim(), role: "button", tabindex: 0, onkeydown };
    return svg("g", { ...attributes, ...opens, "aria-label": name + remark },
      svg("title", {}, name + remark), svg("line", { class: "target", ...ends }), svg("line", ends));
  }));
}

/**
 * The message's first word, or its initials.
 * @param {InFlight} message
 * @param {boolean} isShort
 */
function labelOf({ words }, isShort) {
  const name = words.match(/^[\p{L}\d-]+/u)?.[0] ?? words;
  const initials = name.match(/\p{Lu}/gu)?.join("") ?? "";
  return isShort ? (initials.length > 1 ? initials : name).slice(0, 3) : name.slice(0, LABEL_MAX);
}

/**
 * @param {Scene} scene
 * @param {Box[]} boxes
 */
function messages(scene, boxes) {
  const { clientWidth, clientHeight } = $("cluster");
  /** @param {InFlight} message */
  const isLive = (message) => !hasLink(scene.blocked, message.from, message.to)
    && currentState().next.some((next) => makesProgress(next) && next.kind === "delivery" && isAbout(next, message));
  const known = drawnMessages().filter(({ from, to }) => boxes[from] && boxes[to]);
  const all = [...known.filter(isLive), ...known.filter((message) => !isLive(message))];
  /** @param {boolean} isShort */
  const place = (isShort) => {
    const sized = all.map((message) => ({ ...message, width: 7 * labelOf(message, isShort).length + 26 }));
    return placeMessages(sized, boxes, clientWidth, clientHeight);
  };
  const isShort = place(false).includes(null);
  const placed = place(isShort);
  const chips = all.map((message, index) => {
    const [box, from, to, title] = [placed[index], boxes[message.from], boxes[message.to], describeMessage(message)];
    const arrow = h("span", { class: "arrow", "aria-hidden": "true", style: `rotate:${Math.atan2(to.y - from.y, to.x - from.x)}rad` });
    const attributes = { class: isLive(message) ? "message" : "message idle", title, "aria-label": `${labelOf(message, isShort)}: ${title}` };
    return box && h("button", { ...attributes, style: position(box), ...opensMenu(`${index} ${title}`, () => messageMenu(message)) },
      arrow, labelOf(message, isShort));
  });
  const hidden = placed.filter((box) => !box).length;
  return [...chips, hidden > 0 && h("p", { class: "more" }, `${hidden} more: click a link`)];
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
  const boxes = placeProcesses(panels.length, cluster.clientWidth, cluster.clientHeight);
  refill(cluster,
    scene && svg("svg", { role: "group", "aria-label": "Links" }, links(scene, panels, boxes)),
    processes(panels, boxes),
    scene && messages(scene, boxes));
}

subscribe("step", showPicture);
new ResizeObserver(showPicture).observe($("cluster"));
