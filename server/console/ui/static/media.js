// Says when the browser cannot show a preview. Its own player only looks empty.

export function startMedia() {
  for (const media of document.querySelectorAll(".media")) {
    const failed = media instanceof HTMLMediaElement ? media.error : media instanceof HTMLImageElement && media.complete && !media.naturalWidth;
    if (failed) {
      explain(media);
    } else {
      media.addEventListener("error", () => explain(media), { once: true });
    }
  }
}

/** @param {Element} media */
function explain(media) {
  const message = document.createElement("p");
  message.role = "status";
  message.textContent = `The browser cannot ${media instanceof HTMLMediaElement ? "play" : "show"} this, or could not load it. Download it to open it.`;
  media.replaceWith(message);
}
