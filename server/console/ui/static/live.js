// Reloads the content of a page in place: at an interval, and for links marked data-soft.

import { byID, partOf } from "./dom.js";

const focusable = "a[href], button, input, select, textarea, summary, [tabindex]";

/** Counts the loads, so that a slow one cannot replace the result of a later one. */
let loads = 0;

export function startLive() {
  const interval = Number(document.getElementById("content")?.dataset.refresh);
  if (!interval) {
    return;
  }
  const pause = byID("pause");
  pause.addEventListener("click", () => (pause.ariaPressed = String(pause.ariaPressed !== "true")));
  const typing = () => document.activeElement?.matches("input, select, textarea");
  const wanted = () => !document.hidden && pause.ariaPressed !== "true" && !typing() && getSelection()?.isCollapsed !== false;
  const tick = async () => {
    const began = performance.now();
    if (wanted()) {
      await reload("content", wanted);
    }
    setTimeout(tick, Math.max(interval, 2 * (performance.now() - began))); // a slow page is an expensive one
  };
  setTimeout(tick, interval);

  document.addEventListener("click", (event) => {
    const link = event.target instanceof Element && event.target.closest("a[data-soft]");
    if (link instanceof HTMLAnchorElement && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
      event.preventDefault();
      history.pushState(null, "", link.href);
      reload();
    }
  });
  addEventListener("popstate", () => reload());
}

/**
 * Replaces the content, and keeps the focus and the open details.
 * @param {string} id of the part to replace
 * @param {() => boolean} wanted is asked again when the response has arrived
 */
export async function reload(id = "content", wanted = () => true) {
  const turn = ++loads;
  const stale = byID("stale");
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(30_000) });
    if (response.redirected) {
      return location.assign(response.url); // the session has ended
    }
    const fresh = await partOf(response, id);
    if (fresh && turn === loads && wanted()) {
      replace(byID(id), fresh);
    }
    stale.hidden = fresh !== null;
  } catch {
    stale.hidden = false;
  }
  if (!stale.hidden) {
    stale.textContent = "This node does not respond, so the page is out of date. Any other node has the same console.";
  }
}

/**
 * @param {HTMLElement} old
 * @param {HTMLElement} fresh
 */
function replace(old, fresh) {
  const details = fresh.querySelectorAll("details");
  old.querySelectorAll("details").forEach((d, i) => details[i]?.toggleAttribute("open", d.open));
  if (old.innerHTML === fresh.innerHTML) {
    return;
  }
  const active = document.activeElement;
  const index = [...old.querySelectorAll(focusable)].findIndex((e) => e === active);
  const part = active instanceof HTMLElement && active.dataset.part;
  old.replaceChildren(...fresh.childNodes);
  const next = part ? old.querySelector(`[data-part="${CSS.escape(part)}"]`) : old.querySelectorAll(focusable)[index];
  if (next instanceof HTMLElement) {
    next.focus({ preventScroll: true });
  }
}
