// pager.js - supplies the matches of several logs, from the last stored to the first.
//
// Each log is read backwards by position, not by time. Equal or unsorted times can therefore
// affect how the logs interleave, but cannot cause a gap or a repeat.
import { filters, matches, repeated } from "./queries.js";
import { markPattern, payloadOf } from "./text.js";

/**
 * @import {View} from "./queries.js"
 * @import {Query} from "./server.js"
 *
 * @typedef {object} Entry
 * @property {string} log
 * @property {string} position LEDGER:ENTRY
 * @property {number | undefined} ts
 * @property {string} preview the start of the first line that is not blank
 * @property {boolean} hasMore whether the preview omits any text
 *
 * @typedef {{queue: Entry[], oldest: string, isExhausted: boolean}} Log
 */

export const PAGE_SIZE = 100;
const PREVIEW_LENGTH = 500;
const LOGS_PER_REQUEST = 50; // This keeps a request within bk-web's limits.
/** After these exit statuses, another attempt may succeed. */
const TEMPORARY_FAILURES = [null, 69, 75];

/**
 * Keeps only the start of the text, so that large entries do not fill the memory.
 * @param {any} row a line of bk-read -J
 * @param {string} onlyLog the log of a row that names none
 * @param {RegExp | null} marks if these words occur only later, the preview quotes them too
 * @returns {Entry}
 */
export function toEntry(row, onlyLog, marks = null) {
  const whole = payloadOf(row);
  const text = whole.slice(whole.lastIndexOf("\n", whole.length - whole.trimStart().length) + 1);
  const [start] = text.slice(0, PREVIEW_LENGTH).split(/\r?\n|\r$/, 1);
  const firstMark = marks ? text.search(marks) : -1;
  const excerpt = firstMark < start.length ? "" : ` … ${text.slice(firstMark, firstMark + PREVIEW_LENGTH / 4).split(/\r?\n/, 1)}`;
  return {
    log: row.name ?? onlyLog,
    position: `${row.ledger}:${row.entry}`,
    ts: row.ts,
    // A slice would keep the whole text alive.
    preview: whole.length > 10 * PREVIEW_LENGTH ? structuredClone(start + excerpt) : start + excerpt,
    hasMore: text.trimEnd().length > start.length,
  };
}

export class Pager {
  /** @type {Map<string, Log>} */
  #logs = new Map();
  #view;
  #run;

  /**
   * @param {View} view
   * @param {(query: Query, onRow: (row: any) => void) => Promise<number | null>} run
   */
  constructor(view, run) {
    this.#view = view;
    this.#run = run;
  }

  get hasMore() {
    return this.#logs.values().some((log) => log.queue.length > 0 || !log.isExhausted);
  }

  /** Returns the newest matches. */
  async first() {
    const { status, found } = await this.#read(matches(this.#view, ["number", `${PAGE_SIZE}`]));
    for (const [name, queue] of found) this.#store(name, queue, status);
    return this.#take();
  }

  /** Returns the next older matches, or null after a failure that is worth another attempt. */
  async next() {
    for (;;) {
      const short = [...this.#logs]
        .filter(([, log]) => !log.isExhausted && log.queue.length < PAGE_SIZE)
        .slice(0, LOGS_PER_REQUEST);
      if (short.length === 0) return this.#take();
      const ends = repeated("before", short.map(([, log]) => log.oldest));
      const { status, found } = await this.#read({
        options: [...filters(this.#view), ["number", `${PAGE_SIZE}`], ...ends],
        logs: short.map(([name]) => name),
        utc: this.#view.search.utc,
      });
      // An interrupted read lacks its newest entries, so using the others would leave a gap.
      if (TEMPORARY_FAILURES.includes(status)) return null;
      for (const [name] of short) this.#store(name, found.get(name) ?? [], status);
    }
  }

  /** @param {Query} query */
  async #read(query) {
    /** @type {Entry[]} */
    const entries = [];
    const marks = markPattern(this.#view.search);
    const status = await this.#run(query, (row) => entries.push(toEntry(row, query.logs[0], marks)));
    return { status, found: Map.groupBy(entries, (entry) => entry.log) };
  }

  /**
   * @param {string} name
   * @param {Entry[]} older in the log's order
   * @param {number | null} status
   */
  #store(name, older, status) {
    this.#logs.set(name, {
      queue: [...older, ...(this.#logs.get(name)?.queue ?? [])],
      oldest: older[0]?.position,
      // -n also counts lost entries, so only a read without errors proves the start of a log.
      isExhausted: older.length === 0 || (status === 0 && older.length < PAGE_SIZE),
    });
  }

  /** Merges the queues from their ends, like bk-read --merge in reverse. */
  #take() {
    const page = [];
    const time = (/** @type {Entry[]} */ queue) => queue.at(-1)?.ts ?? Infinity;
    while (page.length < PAGE_SIZE) {
      /** @type {Entry[] | undefined} */
      let newest;
      for (const { queue } of this.#logs.values()) {
        if (queue.length > 0 && (!newest || time(queue) >= time(newest))) newest = queue;
      }
      const entry = newest?.pop();
      if (!entry) break;
      page.push(entry);
    }
    return page;
  }
}
