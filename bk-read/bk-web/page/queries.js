// queries.js - turns a search into bk-read's options, and those into a shell command.

/**
 * @import {Search} from "./address.js"
 * @import {Clock} from "./clock.js"
 * @import {Option, Query} from "./server.js"
 *
 * @typedef {{since: number | null, until: number | null, now: number, zone: string | null,
 *   offset: number}} Period the output of bk-read --print-period
 * @typedef {{search: Search, period: Period, clock: Clock}} View a search with its resolved period
 */

/** @type {(name: string, values: string[]) => Option[]} */
export const repeated = (name, values) => values.filter(Boolean).map((value) => [name, value]);

/** @type {(name: string, isSet: boolean) => Option[]} */
export const flag = (name, isSet) => (isSet ? [[name]] : []);

/** @param {Search} search */
export const hasOneLog = (search) => search.log.length === 1 && search.match.length === 0;

/**
 * Selects the search's logs, which are all logs by default.
 * @param {Search} search
 * @param {Option[]} options
 * @returns {Query}
 */
export function ofLogs({ log, match, utc }, options) {
  const patterns = log.length + match.length > 0 ? match : ["*"];
  return { options: [...options, ...repeated("match", patterns)], logs: log, utc };
}

/** @param {Search} search */
export function periodQuery(search) {
  const bounds = [...repeated("since", [search.since]), ...repeated("until", [search.until])];
  return ofLogs(search, [["print-period"], ...bounds]);
}

/**
 * Spells the resolved period so that it means the same at any time, and in any zone.
 * @param {View} view
 */
export function fixedPeriod({ period: { since, until }, clock }) {
  return { since: since === null ? "" : clock.exact(since), until: until === null ? "" : clock.exact(until) };
}

/**
 * Returns the options that select the matches within a log.
 * @param {View} view
 */
export function filters(view) {
  const { search } = view;
  const { since, until } = fixedPeriod(view);
  return [
    ...repeated("since", [since]),
    ...repeated("until", [until]),
    ...flag("journal", search.journal),
    ...flag("ignore-case", search.ignoreCase),
    ...repeated("find", search.find),
    ...repeated("grep", search.grep),
    ...repeated("where", search.where),
    ...repeated("unless", search.unless),
  ];
}

/** @type {(view: View, ...options: Option[]) => Query} */
export const matches = (view, ...options) => ofLogs(view.search, [...filters(view), ...options]);

/**
 * Returns the condition that a field has exactly this value.
 * @param {string} key
 * @param {string} value
 */
export const equality = (key, value) => `${key}=${/^[\w./:@-]+$/.test(value) ? value : JSON.stringify(value)}`;

/** @param {string} word */
function quote(word) {
  if (/^[\w./:@+,-][\w./:@+,=-]*$/.test(word)) return word;
  // A control character would be invisible, and a terminal might obey it when it is pasted.
  const escape = (/** @type {string} */ run) => `'$'${encodeURIComponent(run).replaceAll("%", "\\x")}''`;
  return `'${word.replaceAll("'", "'\\''").replace(/[\p{Cc}\p{Bidi_Control}]+/gu, escape)}'`;
}

/** @type {Record<string, string>} */
const SHORT_OPTIONS = { number: "-n", "follow-name": "-F", "ignore-case": "-i", format: "-o" };

/** @param {Query} query */
export function shellCommand({ options, logs, utc }) {
  const words = options.flatMap(([name, ...value]) => [SHORT_OPTIONS[name] ?? `--${name}`, ...value]);
  return `${utc ? "TZ=UTC " : ""}bk-read ${[...words, ...logs].map(String).map(quote).join(" ")}`;
}
