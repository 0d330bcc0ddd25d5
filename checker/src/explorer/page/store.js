// The page's state, and the events that announce its changes.

export const page = {
  /** The query that selects the open model. Null while the front page is shown. */
  selection: /** @type {string | null} */ (null),
  /** The whole query, with its question mark. The URL's differs while another model loads. */
  query: "",
  subject: /** @type {Subject} */ ({ about: { model: "", instance: "", summary: "", bounds: "" }, claims: [] }),
  parameters: /** @type {ModelParameters | null} */ (null),
  search: /** @type {Search | null} */ (null),
  tour: /** @type {Tour | null} */ (null),
  run: /** @type {Run} */ ({ states: [], initial_states: 0 }),
  numbers: [0],
  cycle: /** @type {number | null} */ (null),
  /** The position of the property whose counterexample or example the user has opened. */
  property: /** @type {number | null} */ (null),
  /** The number of steps before the state that is shown. */
  at: 0,
  /** The bounds that disable an action in that state. Null until the server has responded. */
  bounds: /** @type {Bound[] | null} */ (null),
  isPlaying: false,
  /** Whether the URL names a run that has not arrived yet. */
  isLoading: false,
};

export const currentState = () => page.run.states[page.at];
export const previousState = () => (page.at ? page.run.states[page.at - 1] : null);
export const lastStep = () => page.numbers.length - 1;
export const isOpen = () => page.selection != null && page.run.states.length > 0;

/** @typedef {"front" | "error" | "subject" | "run" | "step" | "bounds" | "search" | "user"} Topic */

const events = new EventTarget();

/**
 * @param {Topic} topic
 * @param {() => void} listener
 */
export const subscribe = (topic, listener) => events.addEventListener(topic, listener);

/** @param {Topic} topic The topic "user" means that the user has navigated. */
export const announce = (topic) => events.dispatchEvent(new Event(topic));
