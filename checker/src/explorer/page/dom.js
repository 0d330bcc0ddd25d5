// Helpers for building the page.

/** @typedef {Node | string | null | undefined | false} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | EventListener>} Attributes */

/** @param {string} id */
export const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Replaces an element's children. Strings become text, never HTML.
 * @param {Element} element
 * @param {...(Child | Child[])} children
 */
export function fill(element, ...children) {
  element.replaceChildren(...children.flat().filter((child) => child != null && child !== false));
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {(Child | Child[])[]} children
 */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name.slice("on".length), value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value != null) element.setAttribute(name, String(value));
  }
  fill(element, ...children);
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes
 * @param {...(Child | Child[])} children
 */
export function h(tag, attributes = {}, ...children) {
  return build(document.createElement(tag), attributes, children);
}

/**
 * @param {keyof SVGElementTagNameMap} tag
 * @param {Attributes} attributes
 * @param {...(Child | Child[])} children
 */
export function svg(tag, attributes = {}, ...children) {
  return build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * Changes a container, and keeps the keyboard focus on the element with the same `data-key`. If
 * that is gone, the container gets the focus.
 * @param {HTMLElement} container
 * @param {() => void} change
 */
function keepingFocus(container, change) {
  const active = document.activeElement;
  const hadFocus = active !== container && container.contains(active);
  change();
  if (!hadFocus || document.activeElement === active) return;
  const keyed = /** @type {HTMLElement[]} */ ([...container.querySelectorAll("[data-key]")]);
  (keyed.find((element) => element.dataset.key === active?.getAttribute("data-key")) ?? container).focus({ preventScroll: true });
}

/**
 * Like `fill`, but keeps the keyboard focus and the open `details`, which `data-key` identifies.
 * @param {HTMLElement} container
 * @param {...(Child | Child[])} children
 */
export function refill(container, ...children) {
  const summaries = () => /** @type {HTMLElement[]} */ ([...container.querySelectorAll("summary[data-key]")]);
  const opened = summaries().filter((summary) => summary.matches("[open] > *")).map((summary) => summary.dataset.key);
  keepingFocus(container, () => {
    fill(container, ...children);
    for (const summary of summaries()) {
      if (opened.includes(summary.dataset.key)) summary.parentElement?.setAttribute("open", "");
    }
  });
}

/**
 * Whether an old node can stand for a new one. A button keeps its handler, so it must be equal.
 * @param {Node} old
 * @param {Node} wanted
 */
function isCounterpart(old, wanted) {
  if (!(old instanceof Element && wanted instanceof Element) || old.nodeName === "BUTTON") return old.isEqualNode(wanted);
  return old.nodeName === wanted.nodeName && old.getAttribute("data-key") === wanted.getAttribute("data-key");
}

/**
 * @param {Element} element
 * @param {Element} wanted
 */
function patchChildren(element, wanted) {
  const unused = new Set(element.childNodes);
  const children = [...wanted.childNodes].map((child) => {
    const old = [...unused].find((node) => isCounterpart(node, child));
    if (!old) return child;
    unused.delete(old);
    if (old instanceof Element && child instanceof Element) {
      for (const name of old.getAttributeNames()) if (name !== "open" && !child.hasAttribute(name)) old.removeAttribute(name);
      for (const { name, value } of child.attributes) old.setAttribute(name, value);
      patchChildren(old, child);
    }
    return old;
  });
  for (const old of unused) old.remove();
  children.forEach((child, place) => child === element.childNodes[place] || element.insertBefore(child, element.childNodes[place] ?? null));
}

/**
 * Like `refill`, but changes only what differs, so that a selection of text also survives. A
 * search's updates use this. Equal buttons must do the same.
 * @param {HTMLElement} container
 * @param {...(Child | Child[])} children
 */
export const patch = (container, ...children) => keepingFocus(container, () => patchChildren(container, h("div", {}, ...children)));

/**
 * Scrolls only the container, so that the page itself stays where it is.
 * @param {Element} container
 * @param {Element} element
 * @param {number} margin The space to keep above and below the element, in pixels.
 */
export function reveal(container, element, margin) {
  const [outer, inner] = [container.getBoundingClientRect(), element.getBoundingClientRect()];
  const [above, below] = [inner.top - outer.top - margin, inner.bottom - outer.bottom + margin];
  if (above < 0 || below > 0) container.scrollTop += above < 0 ? above : Math.min(above, below);
}

/**
 * Unlike `disabled`, this keeps the focus on the button.
 * @param {string} id
 * @param {boolean} isAvailable
 */
export const setAvailable = (id, isAvailable) => $(id).setAttribute("aria-disabled", `${!isAvailable}`);

/** @param {number} number */
export const count = (number) => number.toLocaleString("en");

/** @param {unknown} error Null clears the message. */
export function complain(error) {
  $("error").textContent = error instanceof Error ? error.message : "";
  $("error").hidden = !error;
}

/** @param {boolean} isLoading The style sheet shows the sign only after a moment. */
export function showLoading(isLoading) {
  $("loading").hidden = !isLoading;
}

/** @type {PromiseWithResolvers<void> | null} Pending while a button of the mouse is down. */
let press = null;

function endPress() {
  // The timer's task follows the click.
  if (press) setTimeout(press.resolve);
  press = null;
}

addEventListener("pointerdown", () => (press ??= Promise.withResolvers()));
addEventListener("pointerup", endPress);
addEventListener("pointercancel", endPress);
// The page sees no release while one of the browser's own menus is open.
addEventListener("pointermove", (event) => event.buttons === 0 && endPress());

/**
 * An update that the user has not caused must await this. A browser drops a click if its element is
 * replaced between the press and the release.
 */
export const afterClick = async () => press?.promise;

/**
 * Wraps a handler so that its errors appear on the page.
 * @param {() => unknown} act
 */
export const attempt = (act) => async () => {
  try {
    await act();
  } catch (error) {
    complain(error);
  }
};

/** Each call of the result starts a request, and returns a test of whether it is still the latest. */
export function newTickets() {
  let latest = 0;
  return () => {
    const ticket = ++latest;
    return () => ticket === latest;
  };
}
