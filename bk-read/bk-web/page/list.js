// list.js - lists the newest matches, and either loads older ones or follows new ones.
import { navigate } from "./address.js";
import { Card } from "./card.js";
import { button, element } from "./dom.js";
import { entryRow } from "./entry.js";
import { PAGE_SIZE, Pager, toEntry } from "./pager.js";
import { flag, hasOneLog, matches } from "./queries.js";
import { ignoreAbort } from "./server.js";
import { counted, markPattern, number } from "./text.js";

/**
 * @import {Entry} from "./pager.js"
 * @import {View} from "./queries.js"
 */

const LIVE_ROWS = 200;
const LIVE_REDRAW_MS = 250;

export const listCard = new Card("list");
/** The latest time of the entries that the search has listed. */
export let latestListed = -Infinity;

/** @param {View} view */
export function showList(view) {
  const { search } = view;
  const query = matches(
    view,
    ...flag("merge", !hasOneLog(search)),
    ...flag("follow-name", search.live),
    ["number", `${PAGE_SIZE}`],
  );
  listCard.showCommand(query);
  latestListed = -Infinity;
  return search.live ? follow(view, query) : browse(view);
}

/** Makes a list in which the arrow keys move between the entries. */
function newList() {
  const list = element("div", { class: "entries" });
  list.addEventListener("keydown", (event) => {
    const row = event.target instanceof Element && event.target.closest(".entries > details");
    if (!row) return;
    /** @type {Record<string, Element | null>} */
    const targets = { ArrowDown: row.nextElementSibling, ArrowUp: row.previousElementSibling };
    if (event.key === "Escape") {
      row.removeAttribute("open");
      focusRow(row);
    } else if (event.target === row.firstElementChild && targets[event.key]) {
      event.preventDefault();
      focusRow(targets[event.key]);
    }
  });
  return list;
}

/** @param {Element | null | undefined} row */
const focusRow = (row) => row?.querySelector("summary")?.focus();

/** @param {View} view */
async function browse(view) {
  const pager = new Pager(view, (query, onRow) => listCard.run(query, onRow));
  const list = newList();
  const older = button("Load older entries", () => loadOlder().catch(ignoreAbort));
  const foot = element("div", { class: "foot" }, older);
  let wasCompleteBeforeFailure = false;

  /** @param {Entry[]} entries */
  function append(entries) {
    const rows = entries.map((entry) => entryRow(entry, view, listCard.signal));
    list.append(...rows);
    latestListed = Math.max(latestListed, ...entries.map(({ ts }) => ts ?? -Infinity));
    const count = counted(list.childElementCount, "entry", "entries");
    listCard.caption.textContent = `${count}, newest first · ${view.clock.name}`;
    if (!pager.hasMore) foot.replaceChildren(listCard.hasFailed ? "Older matches may be missing." : "There are no older matches.");
    return rows;
  }

  async function loadOlder() {
    if (older.ariaDisabled === "true") return;
    if (wasCompleteBeforeFailure) listCard.forgetProblems();
    const wasComplete = !listCard.hasFailed;
    older.ariaDisabled = "true";
    older.textContent = "Loading…";
    const entries = await pager.next();
    wasCompleteBeforeFailure = wasComplete && !entries;
    older.ariaDisabled = "false";
    older.textContent = entries ? "Load older entries" : "Loading failed. Try again";
    if (entries) focusRow(append(entries)[0] ?? list.lastElementChild);
  }

  const newest = await pager.first();
  if (newest.length > 0) {
    listCard.show("", list, foot);
    append(newest);
  } else if (view.period.since === null && view.period.until === null) {
    listCard.showNothing("No matching entries", "Words must match as a whole. Use an expression to find part of a word.");
  } else {
    listCard.showNothing("No matching entries in this period", button("Search all time", () => navigate({ since: "", until: "" })));
  }
}

/**
 * @param {View} view
 * @param {import("./server.js").Query} query
 */
async function follow(view, query) {
  const { signal } = listCard;
  const marks = markPattern(view.search);
  const list = newList();
  /** @type {Entry[]} */
  let pending = [];
  let received = 0;
  let isRestarted = false;

  // The cost of a redraw is bounded, however fast the entries arrive.
  function redraw() {
    const isPaused = list.querySelector(":scope > [open]") !== null;
    if (!isPaused && pending.length > 0) {
      const hadFocus = list.contains(document.activeElement);
      if (isRestarted) list.replaceChildren();
      list.prepend(...pending.slice(-LIVE_ROWS).reverse().map((entry) => entryRow(entry, view, signal)));
      while (list.childElementCount > LIVE_ROWS) list.lastElementChild?.remove();
      if (hadFocus && !list.contains(document.activeElement)) focusRow(list.firstElementChild);
      pending = [];
      isRestarted = false;
    }
    const shown = received > LIVE_ROWS ? `newest ${LIVE_ROWS} of ${number(received)}` : counted(received, "entry", "entries");
    listCard.caption.textContent = isPaused ? "Paused while an entry is open" : `Following · ${shown} · ${view.clock.name}`;
  }

  /** @param {any} row */
  function onRow(row) {
    received++;
    if (pending.push(toEntry(row, query.logs[0], marks)) > 2 * LIVE_ROWS) pending = pending.slice(-LIVE_ROWS);
  }

  listCard.show("Following", list, element("div", { class: "nothing waiting" }, element("strong", {}, "Waiting for matches")));
  listCard.caption.ariaLive = "off";
  const timer = setInterval(redraw, LIVE_REDRAW_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
  try {
    while (!(await runWhileVisible(query, onRow, signal))) {
      [pending, received, isRestarted] = [[], 0, true];
    }
  } finally {
    clearInterval(timer);
    listCard.caption.ariaLive = null;
  }
  redraw();
  if (received === 0) return listCard.showNothing("No matching entries");
  listCard.show("Following has stopped", element("div", { class: "foot" }, button("Follow again", () => navigate({}))), list);
}

/**
 * A browser opens only six connections to a server, so a hidden tab gives up its own.
 * Returns true if the command ended, or false once the tab is visible again.
 * @param {import("./server.js").Query} query
 * @param {(row: any) => void} onRow
 * @param {AbortSignal} signal
 */
async function runWhileVisible(query, onRow, signal) {
  const once = { once: true, signal };
  if (!document.hidden) {
    const hidden = new AbortController();
    document.addEventListener("visibilitychange", () => hidden.abort(), once);
    await listCard.run(query, onRow, { signal: AbortSignal.any([signal, hidden.signal]) }).catch(ignoreAbort);
    signal.throwIfAborted();
    if (!hidden.signal.aborted) return true;
  }
  if (document.hidden) await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, once));
  return false;
}
