// Reloads the content of a page in place: at an interval, and for links marked data-soft.

import { byID, partOf } from "./dom.js";

const focusable = "a[href], button, input, select, textarea, summary, [tabindex]";

/** Milliseconds after which a load without a response marks the page as out of date. The load continues. */
const staleAfter = 4_000;

/** The most milliseconds between the end of one load and the next, so that a page is never old without a notice. */
const longestDelay = 10_000;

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
    const delay = Math.min(2 * (performance.now() - began), longestDelay); // a slow page is an expensive one
    setTimeout(tick, Math.max(interval, delay));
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
  const overdue = setTimeout(() => markStale(turn, true), staleAfter);
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(30_000) });
    if (response.redirected) {
      return location.assign(response.url); // the session has ended
    }
    const fresh = await partOf(response, id);
    if (fresh && turn === loads && wanted()) {
      replace(byID(id), fresh);
    }
    markStale(turn, fresh === null);
  } catch {
    markStale(turn, true);
  } finally {
    clearTimeout(overdue);
  }
}

/**
 * Shows or hides the notice that the page is out of date, unless a later load has begun.
 * @param {number} turn of the load
 * @param {boolean} stale
 */
function markStale(turn, stale) {
  if (turn !== loads) {
    return;
  }
  const notice = byID("stale");
  notice.hidden = !stale;
  if (stale) {
    notice.textContent = "This node does not respond, so the page is out of date. Any other node has the same console.";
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
