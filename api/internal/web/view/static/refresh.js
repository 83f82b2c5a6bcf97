// Refetches the page, patches the document in place, and shows a banner if that fails.
// It also keeps a double click from submitting a form twice.

const VISIBLE_INTERVAL_MS = 2000;
const HIDDEN_INTERVAL_MS = 30000; // A background tab still shows the verdict in its title.
const TIMEOUT_MS = 5000;
const RESUBMIT_DELAY_MS = 10000; // An action waits this long for a leader.

/** @typedef {{reason: string, label?: string, href?: string}} Failure */

/** @type {Failure | undefined} */
let failure;
let title = document.title;
let refreshedAt = Date.now(); // Unlike performance.now, this clock advances during sleep.
let fetching = false;
let timer = 0;
let submittedAt = -Infinity;

/**
 * @param {string} id
 * @param {Document} page
 */
function byID(id, page = document) {
  const element = page.getElementById(id);
  if (!element) throw new Error(`missing element #${id}`);
  return element;
}

/**
 * Returns the key that matches a node with its successor. It includes the target of a link or
 * form, so that a refresh never changes what a focused control does.
 * @param {Node} node
 */
function keyOf(node) {
  if (!(node instanceof Element)) return node.nodeName;
  const values = ["id", "data-key", "href", "action", "class"].map((name) => node.getAttribute(name));
  return JSON.stringify([node.nodeName, values]);
}

/**
 * @param {Node} current
 * @param {Node} next
 */
function patch(current, next) {
  if (current.isEqualNode(next)) return;
  if (!(current instanceof Element && next instanceof Element)) {
    current.nodeValue = next.nodeValue;
    return;
  }
  for (const name of current.getAttributeNames()) {
    if (name !== "open" && !next.hasAttribute(name)) current.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (current.getAttribute(name) !== value) current.setAttribute(name, value);
  }
  patchChildren(current, next);
}

/**
 * @param {Element} current
 * @param {Element} next
 */
function patchChildren(current, next) {
  const unused = [...current.childNodes].map((node) => ({ node, key: keyOf(node) }));
  const children = [...next.childNodes].map((node) => {
    const key = keyOf(node);
    const index = unused.findIndex((old) => old.key === key);
    const [match] = index < 0 ? [] : unused.splice(index, 1);
    if (!match) return node;
    patch(match.node, node);
    return match.node;
  });
  for (const { node } of unused) node.remove();

  // Moving a node clears its focus and selection, so its siblings move around it.
  const pinned =
    children.find((node) => node.contains(document.activeElement)) ??
    children.find((node) => node.contains(getSelection()?.anchorNode ?? null));
  let cursor = current.firstChild;
  for (const node of children) {
    if (node === cursor || node === pinned) cursor = node.nextSibling;
    else current.insertBefore(node, cursor);
  }
}

/** @param {Document} page */
function showPage(page) {
  const focused = document.activeElement;
  for (const id of ["header", "main"]) patch(byID(id), byID(id, page));
  if (focused && !focused.isConnected) byID("main").focus({ preventScroll: true });
  title = page.title;
  refreshedAt = Date.now();
}

/**
 * Explains a response that is not a status page.
 * @param {Response} response
 * @param {Document} page
 * @returns {Failure}
 */
function explainResponse(response, page) {
  // Reloading leads to the login of either cdcd or a proxy.
  if (response.type === "opaqueredirect" || response.status === 401 || response.status === 403) {
    return { reason: "Your session has expired.", label: "Log in" };
  }
  if (response.status === 404 && page.querySelector("#main.form #error")) {
    return { reason: "This connector no longer exists.", label: "Go to the overview", href: "/ui" };
  }
  return { reason: `The node or a proxy sent an unexpected response (HTTP ${String(response.status)}). Retrying.` };
}

/** @returns {Promise<Failure | undefined>} */
async function fetchPage() {
  // Unlike location.href, this URL contains no credentials, which fetch rejects.
  const url = location.origin + location.pathname + location.search;
  const response = await fetch(url, { cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(TIMEOUT_MS) });
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!response.ok || !page.querySelector("#main.live")) return explainResponse(response, page);
  showPage(page);
  return undefined;
}

async function refresh() {
  if (fetching) return;
  clearTimeout(timer);
  fetching = true;
  failure = await fetchPage().catch(() => ({ reason: "The node does not respond. Retrying." }));
  fetching = false;
  timer = setTimeout(() => void refresh(), document.hidden ? HIDDEN_INTERVAL_MS : VISIBLE_INTERVAL_MS);
  updateBanner();
}

/** @param {number} milliseconds */
function formatAge(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  if (seconds < 120) return `${String(seconds)} seconds`;
  if (seconds < 7200) return `${String(Math.floor(seconds / 60))} minutes`;
  return `${String(Math.floor(seconds / 3600))} hours`;
}

/**
 * Writes only changed text, because a screen reader announces every write to a live region.
 * @param {string} id
 * @param {string} text
 */
function setText(id, text) {
  if (byID(id).textContent !== text) byID(id).textContent = text;
}

function updateBanner() {
  const age = Date.now() - refreshedAt;
  // After a sleep, the data is old although no request has failed. The margin allows for
  // browsers that run the timers of a background tab once a minute.
  const overdue = age > 3 * HIDDEN_INTERVAL_MS;
  const shown = failure ?? (overdue ? { reason: "Reconnecting." } : undefined);
  const fullTitle = shown ? "Out of date · cdcd" : title;
  if (document.title !== fullTitle) document.title = fullTitle;
  byID("offline").toggleAttribute("hidden", !shown);
  setText("announcement", failure ? `This page is out of date. ${failure.reason}` : "");
  if (!shown) return;
  setText("offline-reason", shown.reason);
  setText("offline-age", `Last updated ${formatAge(age)} ago.`);
  setText("offline-link", shown.label ?? "Reload");
  byID("offline-link").setAttribute("href", shown.href ?? location.pathname + location.search);
}

function resume() {
  updateBanner();
  if (!document.hidden) void refresh();
}

addEventListener("submit", (event) => {
  if (event.timeStamp - submittedAt < RESUBMIT_DELAY_MS) event.preventDefault();
  else submittedAt = event.timeStamp;
});
addEventListener("pagehide", () => {
  submittedAt = -Infinity; // The Back button may restore this page.
});

if (document.querySelector("#main.live")) {
  document.addEventListener("visibilitychange", resume);
  addEventListener("online", resume);
  setInterval(updateBanner, 1000);
  timer = setTimeout(() => void refresh(), VISIBLE_INTERVAL_MS);
}
