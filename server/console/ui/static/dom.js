/**
 * Returns an element that the page is known to have.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byID(id) {
  const element = document.getElementById(id);
  if (!element) {
    throw new Error(`the page has no #${id}`);
  }
  return element;
}

/**
 * Returns an element of the page in a response, or null.
 * @param {Response} response
 * @param {string} id
 * @returns {Promise<HTMLElement | null>}
 */
export async function partOf(response, id) {
  return new DOMParser().parseFromString(await response.text(), "text/html").getElementById(id);
}
