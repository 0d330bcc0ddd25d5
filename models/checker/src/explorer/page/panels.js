// Shows the current state: the table of the logs, and the cards with the variables.

import { showCards } from "./cards.js";
import { showLogs } from "./logs.js";
import { currentState, isFree, previousState, subscribe } from "./store.js";

subscribe("step", () => {
  const view = { state: currentState(), previous: previousState(), isFree: isFree() };
  showLogs(view);
  showCards(view);
});
