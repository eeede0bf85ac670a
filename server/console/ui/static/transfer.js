// Sends one file to the console: whole, or as a multipart upload.

import { formatBytes } from "./format.js";

const minPartSize = 16 << 20;
const maxParts = 10_000;
const attempts = 6;

/** @typedef {(bytes: number) => void} Progress is called with the bytes sent since its last call; negative ones are sent again. */

/** A response that says no. Status 0 means that there was none. */
class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {string} url names the object
 * @param {File} file
 * @param {AbortSignal} signal
 * @param {Progress} progress
 */
export async function sendFile(url, file, signal, progress) {
  const typed = `${url}&type=${encodeURIComponent(file.type)}`;
  if (file.size <= minPartSize) {
    await send("PUT", typed, file, signal, progress);
    return;
  }
  // Cancelling this request would leave an upload whose ID nobody has.
  const { upload } = await send("POST", typed, null, null);
  const target = `${url}&upload=${encodeURIComponent(upload)}`;
  const discard = () => fetch(target, { method: "DELETE", keepalive: true }).catch(() => {});
  addEventListener("pagehide", discard);
  try {
    const size = Math.max(minPartSize, Math.ceil(file.size / maxParts));
    /** @type {string[]} */
    const etags = [];
    for (let at = 0; at < file.size; at += size) {
      etags.push((await send("PUT", `${target}&part=${etags.length + 1}&offset=${at}`, file.slice(at, at + size), signal, progress)).etag);
    }
    await send("POST", `${target}&size=${file.size}`, JSON.stringify(etags), signal);
  } catch (error) {
    await discard();
    throw error;
  } finally {
    removeEventListener("pagehide", discard);
  }
}

/**
 * Repeats a request for half a minute while the node is busy or away.
 * @param {string} method
 * @param {string} url
 * @param {Blob | string | null} body
 * @param {AbortSignal | null} signal
 * @param {Progress} progress
 * @returns {Promise<{upload: string, etag: string}>}
 */
async function send(method, url, body, signal, progress = () => {}) {
  for (let attempt = 1; ; attempt++) {
    let sent = 0;
    try {
      return await request(method, url, body, signal, (total) => {
        progress(total - sent);
        sent = total;
      });
    } catch (error) {
      progress(-sent);
      if (!(error instanceof Refusal) || ![0, 500, 502, 503, 504].includes(error.status) || attempt === attempts) {
        throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, 500 << attempt));
    }
  }
}

/**
 * Uses XMLHttpRequest, because fetch does not report the progress of an upload.
 * @param {string} method
 * @param {string} url
 * @param {Blob | string | null} body
 * @param {AbortSignal | null} signal
 * @param {(total: number) => void} progress
 * @returns {Promise<{upload: string, etag: string}>}
 */
function request(method, url, body, signal, progress) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const xhr = new XMLHttpRequest();
    const abort = () => xhr.abort();
    signal?.addEventListener("abort", abort);
    xhr.upload.onprogress = (event) => progress(event.loaded);
    xhr.onloadend = () => {
      signal?.removeEventListener("abort", abort);
      if (signal?.aborted) {
        reject(signal.reason);
      } else if (xhr.status === 200 && xhr.response) {
        resolve(xhr.response);
      } else {
        reject(new Refusal(xhr.status, xhr.response?.problem ?? unexplained(xhr.status, body)));
      }
    };
    xhr.open(method, url);
    xhr.responseType = "json";
    xhr.send(body);
  });
}

/**
 * Describes a failure that did not come from the console, whose own have a message.
 * @param {number} status
 * @param {Blob | string | null} body
 */
function unexplained(status, body) {
  const size = body instanceof Blob ? body.size : 0;
  const remedy = `Ask your operator to let it accept requests of ${formatBytes(Math.max(size, minPartSize))}; in nginx, that is client_max_body_size.`;
  if (status === 413) {
    return `A proxy in front of Cairn rejected the upload as too large (413). ${remedy}`;
  }
  if (status !== 0) {
    return `A proxy in front of Cairn responded with status ${status}.`;
  }
  // A proxy that closes the connection at once leaves the browser without the status.
  return `The node does not respond.${size > 1 << 20 ? ` If small files work, a proxy limits the size. ${remedy}` : ""}`;
}
