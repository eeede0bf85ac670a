// Keeps the command line and the validation of an action's form up to date. The server computes both.

import { byID } from "./dom.js";

/** @param {HTMLFormElement} form */
export function startActionForm(form) {
  let timer = 0;
  let latest = 0;
  form.addEventListener("input", () => {
    clearTimeout(timer);
    const turn = ++latest;
    timer = window.setTimeout(async () => {
      const result = await preview(form);
      const command = byID("equivalent").querySelector("code");
      if (result && turn === latest) {
        command?.replaceChildren(result.command ?? "");
        byID("equivalent").hidden = !result.command;
        byID("notes").textContent = result.notes;
        byID("invalid").textContent = result.problem;
      }
    }, 250);
  });

  // A second click must not repeat the action. The button works again after Back.
  const submit = /** @type {HTMLButtonElement} */ (form.querySelector("button.primary"));
  const label = submit.textContent;
  form.addEventListener("submit", () => {
    clearTimeout(timer);
    submit.disabled = true;
    submit.textContent = "Working…";
  });
  addEventListener("pageshow", ({ persisted }) => {
    if (persisted) {
      submit.disabled = false;
      submit.textContent = label;
    }
  });

  if (form.hasAttribute("data-continue")) {
    form.requestSubmit();
  }
}

/**
 * @param {HTMLFormElement} form
 * @returns {Promise<{command: string, notes: string, problem: string} | null>}
 */
async function preview(form) {
  const body = new URLSearchParams();
  for (const [name, value] of new FormData(form)) {
    if (name !== "confirm") {
      body.append(name, String(value));
    }
  }
  const url = new URL(location.href);
  url.searchParams.set("preview", "on");
  try {
    return await (await fetch(url, { method: "POST", body })).json();
  } catch {
    return null; // submitting the form reports what is wrong
  }
}
