// Follows the script of Stateright's page, and shows the `verdicts` of `/.status` in it. Alone, that
// page says that a property holds whenever a finished search has no run for it.
{
  /** @typedef {{ expectation: string, summary: string }} ListedProperty */
  /** @typedef {{ verdicts: string[], is_running: boolean, opens: string | null }} StatusResponse */

  /** @type {new (response: StatusResponse) => { properties: ListedProperty[] }} */
  const PlainStatus = Reflect.get(window, "Status");
  /** @type {string} */
  let shown = "";
  /** @type {number | undefined} */
  let refresh;

  // Stateright's page would open without a state.
  const INITIAL = "#/steps/0";
  let mayOpenRun = location.hash === "" || location.hash === INITIAL;
  if (location.hash === "") location.replace(INITIAL);

  class StatusWithVerdicts extends PlainStatus {
    /** @param {StatusResponse} response */
    constructor(response) {
      super(response);
      this.properties.forEach((property, index) => {
        property.summary = `${response.verdicts[index]}: `;
      });
      const isLiveness = (/** @type {ListedProperty} */ it) => Number(it.expectation === "Eventually");
      this.properties.sort((one, other) => isLiveness(other) - isLiveness(one));
      // The verdict names the kind, and "Eventually" would misstate a *leads to*.
      for (const property of this.properties.filter(isLiveness)) property.expectation = "";
      if (shown !== response.verdicts.join()) {
        // The cached steps lack the marks of new counterexamples.
        if (shown !== "") Reflect.get(window, "Step")._NEXT_STEPS = {};
        shown = response.verdicts.join();
      }
      if (response.opens !== null && mayOpenRun) {
        if (location.hash === INITIAL) location.hash = `#/steps/${response.opens}`;
        mayOpenRun = false;
      }
      // Stateright's page polls only every five seconds.
      clearTimeout(refresh);
      if (response.is_running) refresh = setTimeout(() => void poll(), 500);
    }
  }

  /** @returns {Promise<void>} */
  async function poll() {
    const response = await fetch("/.status");
    Reflect.get(window, "app").status(new StatusWithVerdicts(await response.json()));
  }

  Reflect.set(window, "Status", StatusWithVerdicts);

  /**
   * The step that the address takes after a run, unless the page shows all steps after that run.
   * @param {string} run
   * @returns {string | undefined}
   */
  function stepAfter(run) {
    const [path = "", query] = location.hash.slice("#/steps".length).split("?");
    const later = path.startsWith(`${run}/`) ? path.slice(run.length + 1).split("/") : [];
    return later.length === Number(new URLSearchParams(query).get("offset")) ? undefined : later[0];
  }

  // Stateright's page would load every alternative to every step of a run, each with a diagram.
  /** @type {Map<string, string>} */
  const singleSteps = new Map();
  const plainFetch = window.fetch.bind(window);
  window.fetch = (address, options) => {
    const run = typeof address === "string" ? /^\/\.states(\/.+)/.exec(address)?.[1] : undefined;
    const step = run && stepAfter(run);
    if (!run || !step) return plainFetch(address, options);
    singleSteps.set(run, step);
    return plainFetch(`/.step${run}/${step}`);
  };
  // The cache must lose the incomplete lists, and all steps after them, before the page reads it.
  const showAddress = window.onhashchange;
  window.onhashchange = (event) => {
    const cache = Reflect.get(window, "Step")._NEXT_STEPS;
    for (const [run, step] of singleSteps) {
      if (stepAfter(run) === step) continue;
      for (const later of Object.keys(cache).filter((it) => `${it}/`.startsWith(`${run}/`))) {
        singleSteps.delete(later);
        cache[later] = undefined;
      }
    }
    showAddress?.call(window, event);
  };

  // A long list of properties must not push the actions off the screen.
  document.querySelector("h3 + ul")?.setAttribute("style", "max-height: 32vh; overflow-y: auto");

  // The path begins with "Pre-init" and "Init", which are not steps. The diagram counts only steps.
  document.querySelector("ol.path-list")?.setAttribute("start", "-1");
  const style = document.createElement("style");
  style.textContent = ".path-list > li:nth-child(-n + 2) { list-style-type: none }";
  document.head.append(style);
}
