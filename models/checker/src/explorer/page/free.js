// Free play: the button that enters and leaves it, and the notes on its limits.

import { $, count, fill, h } from "./dom.js";
import { visit } from "./navigation.js";
import { FREE_STEPS_MAX } from "./play.js";
import { mutantProperty } from "./search.js";
import { currentState, isFree, page, subscribe } from "./store.js";

/** The address of the open model in the other mode. */
function otherMode() {
  const query = new URLSearchParams(page.parameters?.query);
  if (!isFree()) return `?${query}&play=free`;
  // A flag may be valid only together with those of free play, and a search needs a small instance.
  return `?${new URLSearchParams([...query].filter(([key]) => key !== "play" && !key.startsWith("--")))}`;
}

function showMode() {
  const [limits, { mutant }] = [page.parameters?.free_play?.limits, page.subject.about];
  document.body.classList.toggle("free", isFree());
  $("mode").hidden = !page.parameters?.offers_free_play;
  fill($("mode"), isFree() ? "leave free play" : "free play");
  fill($("limits"), isFree() && [
    h("b", {}, "Limits: "), `${limits} Play stops after ${count(FREE_STEPS_MAX)} steps. `,
    mutant && mutantProperty() < 0 && h("b", {},
      `Free play does not evaluate “${mutant.breaks_title}”, which this mutant violates. `,
      h("a", { href: otherMode() }, "Search its bounded instance.")),
  ]);
}

function showLimit() {
  const { limit } = currentState();
  const text = limit ? `This run has reached a limit of free play. ${limit}` : "";
  if ($("limit").textContent !== text) $("limit").textContent = text;
}

$("mode").onclick = () => visit(otherMode());
subscribe("subject", showMode);
subscribe("step", showLimit);
