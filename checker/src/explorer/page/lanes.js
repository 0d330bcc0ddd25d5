// The names of a sequence diagram's lanes.

import { h } from "./dom.js";

/**
 * Lays a copy of the names over the diagram, which stays in view while it scrolls.
 * @param {HTMLElement} box The element that scrolls.
 */
export function pinNames(box) {
  const original = box.querySelector("svg");
  const lane = /** @type {SVGLineElement | null | undefined} */ (original?.querySelector(".quorate-lane"));
  if (!original || !lane) return;
  const names = /** @type {SVGSVGElement} */ (original.cloneNode(false));
  names.setAttribute("height", `${lane.y1.baseVal.value}`);
  names.setAttribute("viewBox", `0 0 ${original.viewBox.baseVal.width} ${lane.y1.baseVal.value}`);
  names.setAttribute("aria-hidden", "true");
  names.append(...[...original.querySelectorAll(".quorate-name")].map((name) => name.cloneNode(true)));
  box.prepend(h("div", { class: "names" }, names));
}
