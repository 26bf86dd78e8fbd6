// charts.js - the charts of the matches and of a field's percentiles over time.
import { navigate } from "./address.js";
import { Card } from "./card.js";
import { element } from "./dom.js";
import { drawPlot } from "./plot.js";
import { matches, ofLogs } from "./queries.js";
import { counted, number } from "./text.js";

/**
 * @import {View} from "./queries.js"
 * @typedef {{ts: number, count: number} & Record<string, number | null>} Row
 */

const MAX_INTERVALS = 120;
const DAY = 86_400_000;
const UNITS = /** @type {const} */ ([
  ["ms", 1, [1, 10, 50, 100, 500]],
  ["s", 1000, [1, 2, 5, 10, 15, 30]],
  ["m", 60_000, [1, 2, 5, 10, 15, 30]],
  ["h", 3_600_000, [1, 2, 3, 6, 12]],
  ["d", DAY, [1, 2, 7, 28, 91, 364]],
]);
const PERCENTILES = ["p99", "p90", "p50"];

export const chartCard = new Card("chart");
export const statsCard = new Card("stats", () => navigate({ stats: "" }));

/**
 * Chooses the operand of --every. A period without a start begins with the logs' first entry.
 * @param {Card} card
 * @param {View} view
 */
async function chooseInterval(card, { search, period }) {
  let first = period.since ?? Infinity;
  let last = period.until ?? (period.since === null ? -Infinity : period.now);
  if (period.since === null) {
    await card.run(ofLogs(search, []), (log) => {
      first = Math.min(first, log.first_ts ?? Infinity);
      last = period.until ?? Math.max(last, log.last_ts ?? -Infinity);
    }, { command: "logs" });
  }
  // If the extent is unknown, a short interval could make millions of rows.
  if (!(last >= first)) return { every: "1d", length: DAY };
  for (const [unit, ms, multiples] of UNITS) {
    const multiple = multiples.find((n) => n * ms * MAX_INTERVALS >= last - first);
    if (multiple) return { every: `${multiple}${unit}`, length: multiple * ms };
  }
  return { every: "3640d", length: 3640 * DAY };
}

/**
 * @param {Card} card
 * @param {View} view
 * @param {import("./server.js").Option} summary
 */
async function readIntervals(card, view, summary) {
  const { every, length } = await chooseInterval(card, view);
  const query = matches(view, summary, ["every", every]);
  /** @type {Row[]} */
  const rows = [];
  card.showCommand(query);
  await card.run(query, (row) => rows.push(row));
  return { every, length, rows, starts: rows.map((row) => row.ts), total: sum(rows) };
}

/** @param {Row[]} rows */
const sum = (rows) => rows.reduce((total, row) => total + row.count, 0);

/** @param {View} view */
export async function showChart(view) {
  const { every, length, rows, starts, total } = await readIntervals(chartCard, view, ["tally"]);
  if (total === 0) {
    // The list explains an empty result, and the card's messages remain.
    chartCard.root.hidden = true;
    return;
  }
  const high = rows.reduce((most, row) => Math.max(most, row.count), 0);
  // A single match stays visible beside a spike.
  const bars = rows.map(({ count }, i) => (count > 0 ? `M${i + 0.08} 1v${-Math.max(count / high, 0.02)}h.84V1z` : ""));
  /** @type {(first: number, last: number) => string} */
  const describe = (first, last) => counted(sum(rows.slice(first, last + 1)), "match", "matches");
  const { clock, period: { since, until, now } } = view;
  const wholeSeconds = (/** @type {number} */ ms) => Math.floor(ms / 1000) * 1000;
  const when = since === null ? "" : `${clock.span(until === null ? wholeSeconds(since) : since, until ?? wholeSeconds(now))} · `;
  chartCard.heading.textContent = counted(total, "match", "matches");
  chartCard.show(`${when}${every} per bar`, drawPlot({ starts, length, low: 0, high, paths: { bars: bars.join("") }, describe }, view));
}

/** @param {View} view */
export async function showPercentiles(view) {
  const { every, length, rows, starts, total } = await readIntervals(statsCard, view, ["stats", view.search.stats]);
  if (total === 0) return statsCard.showNothing("No values", "No match has a number or a duration in this field.");
  const low = rows.reduce((least, row) => Math.min(least, row.p50 ?? 0), 0);
  const high = rows.reduce((most, row) => Math.max(most, row.p99 ?? 0), 0) || (low < 0 ? 0 : 1);
  // A line breaks at an empty interval. "h0" draws a dot, so that a lone value is visible.
  const line = (/** @type {string} */ key) => rows
    .map(({ [key]: value }, i) => (value === null ? "" : `${rows[i - 1]?.count ? "L" : "M"}${i + 0.5} ${(high - value) / (high - low)}h0`))
    .join("");
  /** @type {(first: number, last: number) => string} */
  const describe = (first, last) => {
    const values = counted(sum(rows.slice(first, last + 1)), "value");
    if (first !== last || rows[first].count === 0) return values;
    return [...PERCENTILES.map((key) => `${key} ${number(rows[first][key] ?? 0)}`), values].join(" · ");
  };
  const paths = Object.fromEntries(PERCENTILES.map((key) => [key, line(key)]));
  statsCard.show(`${counted(total, "value")} · ${every} per point · durations in seconds`, drawPlot({ starts, length, low, high, paths, describe }, view));
  statsCard.caption.append(...PERCENTILES.map((key) => element("span", { class: `legend ${key}` }, key)));
}
