// Zooms and pans the graph of states, with the buttons, the keys, the mouse and touch.

import { $, setAvailable } from "./dom.js";

const SCALE_MAX = 2;
/** The factor by which a button or a key zooms. */
const ZOOM_STEP = 1.5;
/** Zooming in and out again must end at the whole graph despite rounding errors. */
const ROUNDING = 1.0001;
/** The distance by which an arrow key pans, in pixels. */
const PAN_STEP = 80;
/** A pointer that moves further than this drags and does not click. In pixels. */
const CLICK_DISTANCE_MAX = 5;

const [dialog, frame] = [$("graph-dialog"), $("graph")];
/** @type {Point} The size of the drawing at scale 1. */
let size = [1, 1];
/** @type {{ centre: Point, scale: number } | null} The centre is a point of the drawing. Null shows all of it. */
let chosen = null;
/** @type {Map<number, { start: Point, last: Point }>} The pointers that are down, by id. */
const pointers = new Map();
let hasDragged = false;

/** @param {(axis: number) => number} coordinate @returns {Point} */
const point = (coordinate) => [coordinate(0), coordinate(1)];

/** @param {number} value @param {number} low @param {number} high */
const clamp = (value, low, high) => Math.max(low, Math.min(value, high));

/** @param {Element} element @returns {Point} */
function middleOf(element) {
  const { x, y, width, height } = element.getBoundingClientRect();
  return [x + width / 2, y + height / 2];
}

const fittingScale = () => Math.min(1, frame.clientWidth / size[0], frame.clientHeight / size[1]);
const view = () => chosen ?? { centre: point((axis) => size[axis] / 2), scale: fittingScale() };

function render() {
  const { centre: [x, y], scale } = view();
  // The frame of a closed dialog has no size.
  if (!frame.clientWidth || !frame.clientHeight) return;
  const [width, height] = [frame.clientWidth / scale, frame.clientHeight / scale];
  frame.querySelector("svg")?.setAttribute("viewBox", `${x - width / 2} ${y - height / 2} ${width} ${height}`);
  setAvailable("zoom-in", scale < SCALE_MAX);
  setAvailable("zoom-out", scale > fittingScale());
}

/**
 * Zooms about the point `from` of the window, and moves what is there to `to`.
 * @param {number} factor
 * @param {Point} from
 * @param {Point} to
 */
function transform(factor, from = middleOf(frame), to = from) {
  const [old, middle] = [view(), middleOf(frame)];
  const scale = Math.min(old.scale * factor, SCALE_MAX);
  if (factor < 1 && scale <= fittingScale() * ROUNDING) return showWholeGraph();
  const centre = point((axis) => old.centre[axis] + (from[axis] - middle[axis]) / old.scale - (to[axis] - middle[axis]) / scale);
  chosen = { centre: point((axis) => clamp(centre[axis], 0, size[axis])), scale };
  render();
}

/** @param {Point} direction */
function pan(direction) {
  const middle = middleOf(frame);
  transform(1, point((axis) => middle[axis] + direction[axis] * PAN_STEP), middle);
}

export function showWholeGraph() {
  chosen = null;
  render();
}

/**
 * Applies the view to a new drawing in the frame.
 * @param {Point} drawn Its size.
 */
export function setGraphSize(drawn) {
  size = drawn;
  render();
}

/** Centres the current state, at its natural size if the frame is wide enough. */
function showCurrentState() {
  const state = /** @type {HTMLElement | null} */ (frame.querySelector("[aria-current]"));
  if (state) transform(Math.min(1, frame.clientWidth / state.offsetWidth) / view().scale, middleOf(state), middleOf(frame));
}

/** @type {Record<string, () => void>} */
const KEYS = {
  "+": () => transform(ZOOM_STEP),
  "=": () => transform(ZOOM_STEP),
  "-": () => transform(1 / ZOOM_STEP),
  0: showWholeGraph,
  1: showCurrentState,
  ArrowLeft: () => pan([-1, 0]),
  ArrowRight: () => pan([1, 0]),
  ArrowUp: () => pan([0, -1]),
  ArrowDown: () => pan([0, 1]),
};

$("zoom-in").onclick = KEYS["+"];
$("zoom-out").onclick = KEYS["-"];
$("zoom-whole").onclick = showWholeGraph;
$("zoom-current").onclick = showCurrentState;
new ResizeObserver(render).observe(frame);

dialog.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.altKey || event.metaKey || !KEYS[event.key]) return;
  event.preventDefault();
  KEYS[event.key]();
});

// The view follows the keyboard focus.
frame.addEventListener("focusin", (event) => {
  const state = /** @type {Element} */ (event.target);
  const [outer, inner] = [frame.getBoundingClientRect(), state.getBoundingClientRect()];
  const isInView = inner.left >= outer.left && inner.right <= outer.right && inner.top >= outer.top && inner.bottom <= outer.bottom;
  if (!isInView && state.matches(":focus-visible")) transform(1, middleOf(state), middleOf(frame));
});

frame.addEventListener("wheel", (event) => {
  // In a window so low that the dialog scrolls, only Ctrl zooms. A pinch on a touchpad also sets it.
  if (!event.ctrlKey && dialog.scrollHeight > dialog.clientHeight) return;
  event.preventDefault();
  const pixels = event.deltaY * (event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 1 : 30);
  transform(ZOOM_STEP ** clamp(-pixels / (event.ctrlKey ? 40 : 120), -1, 1), [event.clientX, event.clientY]);
}, { passive: false });

frame.addEventListener("pointerdown", (event) => {
  if (event.button !== 0) return;
  if (event.isPrimary) pointers.clear();
  hasDragged = pointers.size > 0;
  pointers.set(event.pointerId, { start: [event.clientX, event.clientY], last: [event.clientX, event.clientY] });
});

/** @param {Point} one @param {Point} other */
const distance = (one, other) => Math.hypot(one[0] - other[0], one[1] - other[1]);

addEventListener("pointermove", (event) => {
  const pointer = pointers.get(event.pointerId);
  if (!pointer) return;
  /** @type {[Point, Point]} */
  const [from, to] = [pointer.last, [event.clientX, event.clientY]];
  hasDragged ||= distance(pointer.start, to) > CLICK_DISTANCE_MAX;
  if (!hasDragged) return;
  pointer.last = to;
  const other = [...pointers.values()].find((it) => it !== pointer)?.last;
  if (!other) return transform(1, from, to);
  /** @param {Point} end */
  const halfway = (end) => point((axis) => (end[axis] + other[axis]) / 2);
  transform(distance(to, other) / Math.max(1, distance(from, other)), halfway(from), halfway(to));
});

for (const type of /** @type {const} */ (["pointerup", "pointercancel"])) {
  addEventListener(type, (event) => pointers.delete(event.pointerId));
}

// A drag ends with a click on the state that moved with the pointer. Enter clicks with detail 0.
frame.addEventListener("click", (event) => {
  if (!hasDragged || event.detail === 0) return;
  event.preventDefault();
  event.stopPropagation();
});
