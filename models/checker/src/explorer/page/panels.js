// The cards with the variables of each process, the application and the environment.

import { $, fill, h, refill } from "./dom.js";
import { marked } from "./logs.js";
import { currentState, isFree, previousState, subscribe } from "./store.js";

/** Histories grow with a run of free play, so it shows only their last lines and characters. */
const [LINES_MAX, CHARACTERS_MAX] = [5, 90];

/**
 * @param {boolean} isNew
 * @param {string} text
 */
function shortened(isNew, text) {
  if (!isFree() || text.length <= CHARACTERS_MAX) return marked(isNew, text);
  const [start, end] = [text.split(" ", 1)[0].slice(0, 20), text.slice(-CHARACTERS_MAX / 2).replace(/^\S*\s/, "")];
  return h("span", { title: text }, marked(isNew, `${start} … ${end}`));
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
  const name = marked(old != null && tree.name !== "" && before.name !== tree.name, tree.name);
  return [name, parts.length ? h("ul", { class: "tree" }, parts) : !tree.name && "empty"];
}

/**
 * @param {Value} value
 * @param {Value | null} old
 */
function showValue({ words, lines, tree }, old) {
  if (words != null) return [shortened(old != null && old.words !== words, words)];
  if (lines) {
    const omitted = isFree() ? lines.slice(0, -LINES_MAX) : [];
    return [
      omitted.length > 0 && h("p", { class: "why", title: omitted.join("\n") }, `${omitted.length} more …`),
      ...lines.slice(omitted.length).map((line) => h("p", {}, shortened(old != null && !old.lines?.includes(line), line))),
    ];
  }
  return showTree(tree ?? "", old && (old.tree ?? ""));
}

/** @param {Panel} panel */
function card(panel) {
  const previous = previousState();
  const before = previous?.panels.find(({ name }) => name === panel.name);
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

function showPanels() {
  const { panels, scene } = currentState();
  // The picture shows the messages, so their list starts collapsed.
  const network = panels.find(({ around, name }) => around && scene && name === "in flight");
  fill($("panels"), panels.filter(({ around }) => !around).map(card));
  refill($("surroundings"),
    panels.filter((panel) => panel.around && panel !== network).map(card),
    network && h("details", {}, h("summary", { "data-key": "network" }, `messages in flight (${scene?.messages.length})`), card(network)));
}

subscribe("step", showPanels);
