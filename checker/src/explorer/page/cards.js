// The cards with the variables of each process, the application and the environment.

import { $, fill, h, refill } from "./dom.js";

/** As the names of a value's type, these only repeat the card's heading or the fact's name. */
const TYPE_NAMES = ["State", "History", "Durable", "Storage"];

/**
 * Highlights a value that the last step has changed.
 * @param {boolean} isNew
 * @param {string} text
 */
export const marked = (isNew, text) => (isNew ? h("mark", { title: "changed by this step" }, text) : text);

/** @param {Fact} fact */
export const headline = ({ value }) => value.words ?? value.lines?.[0] ?? (typeof value.tree === "object" ? value.tree.name : value.tree) ?? "";

/** @param {Panel} panel The fact "role", or the variant of an actor's state, or the name without its number. */
export function roleOf(panel) {
  const [role, state] = ["role", ""].map((wanted) => panel.facts.find(({ name }) => name === wanted));
  const word = (role && headline(role).match(/[\w-]+/)) ?? (state && headline(state).match(/^[A-Z]\w*/));
  return word?.[0].toLowerCase() ?? panel.name.replace(/\s*\d+$/, "");
}

/**
 * @param {Tree} tree
 * @param {Tree | null} old The value before the last step. Null in the initial state.
 * @returns {import("./dom.js").Child[]}
 */
function showTree(tree, old) {
  if (typeof tree === "string") return [marked(old != null && old !== tree, tree)];
  const before = old != null && typeof old !== "string" ? old : { name: "", parts: [] };
  const parts = tree.parts.map((part) => {
    // Parts without a label may belong to a set, so their position does not identify them.
    const same = before.parts.find((other) => (part.label ? other.label === part.label : JSON.stringify(other) === JSON.stringify(part)));
    return h("li", {}, part.label && `${part.label}: `, showTree(part.value, old == null ? null : same?.value ?? ""));
  });
  const isNamed = tree.name !== "" && !(parts.length && TYPE_NAMES.includes(tree.name));
  const name = isNamed && marked(old != null && before.name !== tree.name, tree.name);
  return [name, parts.length ? h("ul", { class: "tree" }, parts) : !tree.name && "empty"];
}

/**
 * @param {Value} value
 * @param {Value | null} old
 */
function showValue({ words, lines, tree }, old) {
  if (words != null) return [marked(old != null && old.words !== words, words)];
  if (lines) return lines.map((line) => h("p", {}, marked(old != null && !old.lines?.includes(line), line)));
  return showTree(tree ?? "", old && (old.tree ?? ""));
}

/**
 * @param {Panel} panel
 * @param {Panel[] | null} previous The panels before the last step.
 */
function card(panel, previous) {
  const before = previous?.find(({ name }) => name === panel.name);
  const facts = panel.facts.map((fact, place) => {
    /** @param {Fact} other */
    const isAlike = (other) => other.name === fact.name;
    const old = before?.facts.filter(isAlike)[panel.facts.slice(0, place).filter(isAlike).length];
    return !fact.value.log && h("div", {},
      h("dt", { title: fact.meaning, class: !fact.name && "unseen" }, fact.name || "value"),
      h("dd", {}, showValue(fact.value, previous && (old?.value ?? {}))));
  });
  const hasChanged = previous != null && JSON.stringify(panel) !== JSON.stringify(before);
  const classes = [hasChanged && "changed", panel.down && "down"].filter(Boolean).join(" ");
  return h("article", { class: classes || null, "aria-label": panel.name },
    h("h3", {}, panel.name), facts.some(Boolean) ? h("dl", {}, facts) : h("p", {}, "empty"));
}

/**
 * @param {Link[]} links
 * @param {number} from
 * @param {number} to
 */
export const hasLink = (links, from, to) => links.some((link) => link[0] === from && link[1] === to);

/**
 * A state's panels, and one more if a link is broken.
 * @param {State} state
 * @returns {Panel[]}
 */
function panelsOf({ panels, scene }) {
  /** @param {Link[]} links */
  const describe = (links) => links.flatMap(([from, to]) => {
    if (!hasLink(links, to, from)) return [`${panels[from].name} → ${panels[to].name} (one way)`];
    return from < to ? [`${panels[from].name} ↔ ${panels[to].name}`] : [];
  });
  const facts = [
    { name: "", value: { lines: describe(scene?.blocked ?? []) } },
    { name: "after stabilisation", value: { lines: describe(scene?.breaking ?? []) } },
  ].filter(({ value }) => value.lines.length);
  return facts.length ? [...panels, { name: "broken links", around: true, facts }] : panels;
}

/** @param {StateView} view */
export function showCards({ state, previous }) {
  const [panels, earlier, { scene }] = [panelsOf(state), previous && panelsOf(previous), state];
  /** @param {Panel} panel */
  const cardOf = (panel) => card(panel, earlier);
  // The messages would take most of the space, so their list starts collapsed.
  const network = panels.find(({ around, name }) => around && scene && name === "in flight");
  fill($("panels"), panels.filter(({ around }) => !around).map(cardOf));
  refill($("surroundings"),
    panels.filter((panel) => panel.around && panel !== network).map(cardOf),
    network && h("details", {}, h("summary", { "data-key": "network" }, `messages in flight (${scene?.messages.length})`), cardOf(network)));
}
