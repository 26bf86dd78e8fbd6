// address.js - keeps the search in the address's fragment, and the token out of it.

/** @typedef {ReturnType<typeof currentSearch>} Search */

const DEFAULT_SINCE = "1h";
const TOKEN_KEY = "bk-web token";
let ownToken = "none";
/** @type {(isRefresh: boolean) => void} */
let onChange;

const parameters = () => new URLSearchParams(location.hash.slice(1));

export function currentSearch() {
  const given = parameters();
  const all = (/** @type {string} */ key) => [...new Set(given.getAll(key))].filter(Boolean);
  return {
    log: all("log"),
    match: all("match"),
    find: all("find"),
    grep: all("grep"),
    where: all("where"),
    unless: all("unless"),
    since: given.get("since") ?? DEFAULT_SINCE,
    until: given.get("until") ?? "",
    top: given.get("top") ?? "", // the field whose top values are shown
    stats: given.get("stats") ?? "", // the field whose percentiles are shown
    ignoreCase: given.has("ignoreCase"),
    journal: given.has("journal"),
    utc: given.has("utc"),
    live: given.has("live"),
  };
}

/** @param {Search} search */
export function addressOf(search) {
  const given = new URLSearchParams();
  for (const [key, values] of Object.entries(search)) {
    for (const value of new Set([values].flat())) {
      // An empty "since" means all time.
      if (value || key === "since") given.append(key, value === true ? "1" : String(value));
    }
  }
  return new URL(`#${given}`, location.href).href;
}

/**
 * Changes the search, as a step that Back undoes. An unchanged search is run again.
 * @param {Partial<Search>} changes
 */
export function navigate(changes) {
  const address = addressOf({ ...currentSearch(), ...changes });
  const isRefresh = address === addressOf(currentSearch());
  if (!isRefresh) history.pushState(null, "", address);
  onChange(isRefresh);
}

/** Moves a token from the address to this origin's storage. Returns whether there was one. */
function takeToken() {
  const given = parameters();
  const value = given.get("token");
  if (value === null) return false;
  given.delete("token");
  history.replaceState(null, "", given.size > 0 ? `#${given}` : location.pathname);
  if (!/^[!-~]+$/.test(value)) return false;
  ownToken = value;
  try {
    localStorage.setItem(TOKEN_KEY, value);
  } catch {
    // Without storage, the token lasts until the page is reloaded.
  }
  return true;
}

export function token() {
  try {
    // Another tab may have stored the token of a restarted server.
    return localStorage.getItem(TOKEN_KEY) ?? ownToken;
  } catch {
    return ownToken;
  }
}

/**
 * Calls the listener now, and whenever the search changes.
 * @param {typeof onChange} listener
 */
export function watchAddress(listener) {
  onChange = listener;
  addEventListener("popstate", () => listener(takeToken()));
  takeToken();
  listener(true);
}
