// Shows the current state: the table of the logs, and the cards with the variables.

import { showCards } from "./cards.js";
import { showLogs } from "./logs.js";
import { currentState, previousState, subscribe } from "./store.js";

subscribe("step", () => {
  const view = { state: currentState(), previous: previousState() };
  showLogs(view);
  showCards(view);
});
