// entry.js - one row of the list, which opens to show its text, fields and neighbours.
import { collect } from "./card.js";
import { button, element } from "./dom.js";
import { fieldTable } from "./fields.js";
import { toEntry } from "./pager.js";
import { flag, repeated } from "./queries.js";
import { ignoreAbort } from "./server.js";
import { counted, marked, markPattern, payloadOf, visible } from "./text.js";

/**
 * @import {Entry} from "./pager.js"
 * @import {View} from "./queries.js"
 * @import {Option} from "./server.js"
 * @typedef {(...options: Option[]) => Promise<any[]>} Read
 */

const NEIGHBOURS = 3;
const MORE_NEIGHBOURS = 20;
/** The browser lays out a long text in pieces of about this many characters, as they are needed. */
const PIECE_LENGTH = 20_000;
const LOG_COLOURS = 6;
/** @type {Map<string, number>} */
const logColours = new Map();

/**
 * @param {Entry} entry
 * @param {View} view
 */
function cells({ ts, log, preview, hasMore }, { clock, search }) {
  if (!logColours.has(log)) logColours.set(log, logColours.size % LOG_COLOURS);
  const more = hasMore ? [element("span", { class: "more" }, "more")] : [];
  return [
    element("time", {}, ts === undefined ? "no time" : clock.full(ts)),
    element("span", { class: `log colour${logColours.get(log)}`, title: visible(log) }, visible(log)),
    element("span", { class: "text" }, ...marked(preview, markPattern(search)), ...more),
  ];
}

/**
 * @param {Entry} entry
 * @param {View} view
 * @param {AbortSignal} listSignal
 */
export function entryRow(entry, view, listSignal) {
  const summary = element("summary", { class: "line" }, ...cells(entry, view));
  const row = element("details", {}, summary);
  /** @type {AbortController | undefined} */
  let opening;
  row.addEventListener("toggle", () => {
    opening?.abort();
    summary.nextSibling?.remove();
    if (!row.open) return;
    opening = new AbortController();
    const panel = row.appendChild(element("div", { class: "opened" }));
    showDetails(panel, entry, view, AbortSignal.any([listSignal, opening.signal])).catch(ignoreAbort);
  });
  return row;
}

/**
 * @param {HTMLElement} panel
 * @param {Entry} entry
 * @param {View} view
 * @param {AbortSignal} signal
 */
async function showDetails(panel, entry, view, signal) {
  const { search } = view;
  const loading = panel.appendChild(element("div", { class: "skeleton" }));
  /** @type {Read} */
  async function read(...options) {
    const query = { options: [...flag("journal", search.journal), ...options], logs: [entry.log], utc: search.utc };
    const { rows, notices } = await collect("read", query, signal);
    panel.prepend(...notices);
    return rows;
  }

  // The named groups of the expressions are fields too.
  const groups = [...flag("ignore-case", search.ignoreCase && search.grep.length > 0), ...repeated("grep", search.grep)];
  const [row] = await read(["from", entry.position], ["count", "1"], ["fields"], ...groups);
  loading.remove();
  // If retention has deleted the entry, bk-read reports that and prints a later one.
  if (`${row?.ledger}:${row?.entry}` !== entry.position) return;
  panel.append(
    element("h3", {}, "Entry", element("small", {}, `${entry.position} · ${counted(row.size, "byte")}`)),
    wholeText(payloadOf(row), markPattern(search)),
    element("h3", {}, "Fields"),
    fieldTable(row),
  );
  await showNeighbours(panel, entry, view, read);
}

/**
 * @param {string} text
 * @param {RegExp | null} pattern
 */
function wholeText(text, pattern) {
  const box = element("pre", { class: "whole", tabindex: "0" });
  let end = 0;
  function addPiece() {
    const start = end;
    end = Math.min(start + PIECE_LENGTH, text.length);
    const lineEnd = text.slice(start, end).lastIndexOf("\n");
    if (end < text.length && lineEnd >= 0) end = start + lineEnd + 1;
    else if (!text.slice(end - 1, end).isWellFormed()) end++;
    box.append(element("div", {}, ...marked(text.slice(start, end), pattern)));
    box.dataset.remaining = end < text.length ? `Scroll for ${counted(text.length - end, "more character")}` : "";
  }
  box.addEventListener("scroll", () => {
    if (end < text.length && box.scrollHeight - box.scrollTop < 3 * box.clientHeight) addPiece();
  });
  addPiece();
  return box;
}

/**
 * Shows the entries around this one in its log, whether they match or not.
 * @param {HTMLElement} panel
 * @param {Entry} entry
 * @param {View} view
 * @param {Read} read
 */
async function showNeighbours(panel, entry, view, read) {
  const lines = element("div", {}, element("div", { class: "line current" }, ...cells(entry, view)));

  /** @param {boolean} isOlder */
  function side(isOlder) {
    const control = button(isOlder ? "Show older" : "Show newer", () => extend(MORE_NEIGHBOURS).catch(ignoreAbort));
    let edge = entry.position;
    /** @param {number} count */
    async function extend(count) {
      if (control.ariaDisabled === "true") return;
      control.ariaDisabled = "true";
      const rows = await (isOlder ? read(["before", edge], ["number", `${count}`]) : read(["from", edge], ["count", `${count + 1}`]));
      const found = rows.map((row) => toEntry(row, entry.log)).filter(({ position }) => position !== edge);
      for (const next of isOlder ? found.reverse() : found) {
        edge = next.position;
        lines[isOlder ? "append" : "prepend"](element("div", { class: "line" }, ...cells(next, view)));
      }
      control.ariaDisabled = "false";
      control.classList.toggle("exhausted", found.length < count);
    }
    return { control, extend };
  }

  const [newer, older] = [side(false), side(true)];
  panel.append(
    element("h3", {}, "Surrounding entries"),
    element("div", { class: "neighbours" }, newer.control, lines, older.control),
  );
  await newer.extend(NEIGHBOURS);
  await older.extend(NEIGHBOURS);
}
