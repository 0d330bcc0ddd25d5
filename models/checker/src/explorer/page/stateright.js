// Follows the script of Stateright's page, and shows the `verdicts` of `/.status` in it. Alone, that
// page says that a property holds whenever a finished search has no run for it.
{
  /** @typedef {{ expectation: string, summary: string }} ListedProperty */
  /** @typedef {{ verdicts: string[] }} StatusResponse */

  /** @type {new (response: StatusResponse) => { properties: ListedProperty[] }} */
  const PlainStatus = Reflect.get(window, "Status");
  /** @type {string} */
  let shown = "";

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
    }
  }
  Reflect.set(window, "Status", StatusWithVerdicts);

  // A long list of properties must not push the actions off the screen.
  document.querySelector("h3 + ul")?.setAttribute("style", "max-height: 32vh; overflow-y: auto");
}
