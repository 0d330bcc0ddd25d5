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
 * Like `fill`, but keeps the keyboard focus and the open `details`, which `data-key` identifies.
 * If the focused element is gone, the container gets the focus.
 * @param {HTMLElement} container
 * @param {...(Child | Child[])} children
 */
export function refill(container, ...children) {
  /** @param {string} selector */
  const all = (selector) => /** @type {HTMLElement[]} */ ([...container.querySelectorAll(selector)]);
  const active = document.activeElement;
  const hadFocus = active !== container && container.contains(active);
  const key = active?.getAttribute("data-key");
  const opened = all("details[open] > summary").map((summary) => summary.dataset.key);
  fill(container, ...children);
  for (const summary of all("summary[data-key]")) {
    if (opened.includes(summary.dataset.key)) summary.parentElement?.setAttribute("open", "");
  }
  const same = all("[data-key]").find((element) => element.dataset.key === key);
  if (hadFocus) (same ?? container).focus({ preventScroll: true });
}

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
