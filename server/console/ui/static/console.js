// The entry of every page. Pages work without JavaScript, except for uploads.

import { startActionForm } from "./action.js";
import { startLive } from "./live.js";
import { startMedia } from "./media.js";
import { startSelection } from "./selection.js";

startLive();
startMedia();
startSelection();

const form = document.querySelector("form[data-action]");
if (form instanceof HTMLFormElement) {
  startActionForm(form);
}

if (document.getElementById("upload")) {
  (await import("./upload.js")).startUploader();
}

document.addEventListener("click", async ({ target }) => {
  const text = target instanceof HTMLElement && target.hasAttribute("data-copy") && target.previousElementSibling;
  if (!text) {
    return;
  }
  try {
    await navigator.clipboard.writeText(text.textContent ?? "");
    target.textContent = "Copied";
    setTimeout(() => (target.textContent = "Copy"), 1500);
  } catch {
    getSelection()?.selectAllChildren(text); // the user can still copy it
  }
});
