// plot.js - draws intervals on a time axis, and narrows the period to those that are picked.
import { navigate } from "./address.js";
import { element } from "./dom.js";
import { compact } from "./text.js";

/**
 * @import {View} from "./queries.js"
 * @typedef {object} Plot
 * @property {number[]} starts the start of each interval, as bk-read printed it
 * @property {number} length the usual length of an interval
 * @property {number} low the value at the bottom
 * @property {number} high the value at the top
 * @property {Record<string, string>} paths by class; an interval is 1 wide, and the plot 1 high
 * @property {(first: number, last: number) => string} describe
 */

const DAY = 86_400_000;
const SVG = "http://www.w3.org/2000/svg";
const MAX_TICKS = 7;
const HINT = "Drag across the chart to narrow the period";
const KEYBOARD_HINT = "Arrow keys move, Shift extends, Enter narrows the period";

/**
 * Labels evenly spaced intervals, and prefers round times.
 * @param {number[]} starts
 * @param {View} view
 */
function timeAxis(starts, { clock }) {
  const step = [1, 2, 3, 4, 6, 10, 12, 20, 30, 60].find((n) => n * MAX_TICKS >= starts.length) ?? Math.ceil(starts.length / MAX_TICKS);
  const roundness = (/** @type {number} */ i) => /[0:. ]*$/.exec(clock.full(starts[i]))?.[0].length ?? 0;
  const candidates = [...starts.keys()].slice(0, step);
  const roundest = candidates.reduce((best, i) => (roundness(i) > roundness(best) ? i : best));
  const spansDays = starts[starts.length - 1] - starts[0] > DAY;
  const axis = element("div", { class: "times" });
  // A label near the right edge would be cut off.
  for (let i = roundest; i < 0.93 * starts.length; i += step) {
    const [day, time = ""] = clock.brief(starts[i]).split(" ");
    const label = time === "00:00" ? day : spansDays ? `${day.slice(5)} ${time}` : time;
    axis.appendChild(element("span", {}, label)).style.left = `${(100 * i) / starts.length}%`;
  }
  return axis;
}

/**
 * @param {Plot} plot
 * @param {View} view
 */
export function drawPlot({ starts, length, low, high, paths, describe }, view) {
  const { clock, period } = view;
  const count = starts.length;
  const band = element("div", { class: "band", hidden: "" });
  const readout = element("p", { class: "readout" }, element("span", { class: "hint" }, HINT));
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", `0 0 ${count} 1`);
  svg.setAttribute("preserveAspectRatio", "none");
  for (const [name, d] of Object.entries(paths)) {
    const path = svg.appendChild(document.createElementNS(SVG, "path"));
    path.classList.add(name);
    path.setAttribute("d", d);
  }
  const slider = { role: "slider", "aria-label": KEYBOARD_HINT, "aria-valuemax": `${count - 1}` };
  const area = element("div", { class: "area", tabindex: "0", ...slider }, svg, band);
  let anchor = count - 1;
  let cursor = anchor;
  let isDragging = false;
  const picked = () => [Math.min(anchor, cursor), Math.max(anchor, cursor)];
  // The first and last intervals may extend beyond the period.
  const startOf = (/** @type {number} */ i) => Math.max(starts[i], period.since ?? -Infinity);
  // A chart of all time stops at the last match. Only a chart that reaches the present has an open end.
  const lastEnd = clock.intervalEnd(starts[count - 1], length);
  const endOf = (/** @type {number} */ i) => starts[i + 1] ?? period.until ?? (lastEnd <= period.now ? lastEnd : null);

  /**
   * @param {number} index
   * @param {boolean} extend
   */
  function moveTo(index, extend) {
    cursor = Math.max(0, Math.min(count - 1, index));
    if (!extend) anchor = cursor;
    const [first, last] = picked();
    const end = endOf(last);
    const when = end === null ? `Since ${clock.brief(startOf(first))}` : clock.span(startOf(first), end);
    band.hidden = false;
    band.style.left = `${(100 * first) / count}%`;
    band.style.width = `${(100 * (last - first + 1)) / count}%`;
    readout.replaceChildren(element("b", {}, describe(first, last)), element("span", {}, when));
    if (area.matches(":focus-visible")) readout.append(element("span", { class: "hint" }, KEYBOARD_HINT));
    area.ariaValueNow = `${cursor}`;
    area.ariaValueText = `${when}: ${describe(first, last)}`;
  }

  function clear() {
    isDragging = false;
    band.hidden = true;
    readout.replaceChildren(element("span", { class: "hint" }, HINT));
  }

  function narrow() {
    const [first, last] = picked();
    const end = endOf(last);
    navigate({ since: clock.exact(startOf(first)), until: end === null ? "" : clock.exact(end), live: false });
  }

  /** @param {PointerEvent} event */
  function indexAt({ clientX }) {
    const { left, width } = area.getBoundingClientRect();
    return Math.floor(((clientX - left) / width) * count);
  }

  area.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    isDragging = true;
    area.setPointerCapture(event.pointerId);
    moveTo(indexAt(event), false);
  });
  area.addEventListener("pointermove", (event) => moveTo(indexAt(event), isDragging));
  area.addEventListener("pointerup", () => isDragging && narrow());
  for (const name of ["pointercancel", "pointerleave", "blur"]) area.addEventListener(name, clear);
  area.addEventListener("focus", () => moveTo(cursor, isDragging));
  area.addEventListener("keydown", (event) => {
    /** @type {Record<string, number>} */
    const targets = { ArrowLeft: cursor - 1, ArrowRight: cursor + 1, PageUp: cursor - 10, PageDown: cursor + 10, Home: 0, End: count - 1 };
    if (event.altKey || event.metaKey) return;
    if (event.key in targets) moveTo(targets[event.key], event.shiftKey);
    else if (event.key === "Enter") narrow();
    else if (event.key === "Escape") clear();
    else return;
    event.preventDefault();
  });

  const values = element("div", { class: "values" }, element("span", {}, compact(high)), element("span", {}, compact(low)));
  return element("div", { class: "plot" }, values, area, timeAxis(starts, view), readout);
}
