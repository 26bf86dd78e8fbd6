// clock.js - writes times in the zone that bk-read reported, never in the browser's.

/** The first millisecond of the year 10000, less a day. */
const LATEST = 253402214400000;
const HOUR = 3_600_000;

/** @param {number} minutes */
function spellOffset(minutes) {
  return (minutes < 0 ? "-" : "+") + new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
}

export class Clock {
  /** @type {Intl.DateTimeFormat | undefined} */
  #rules;
  #fixedOffset;

  /** @param {{zone: string | null, offset: number}} period */
  constructor({ zone, offset }) {
    this.#fixedOffset = Math.round(offset / 60);
    this.name = `UTC${offset === 0 ? "" : spellOffset(this.#fixedOffset)}`;
    if (zone === null) return;
    try {
      this.#rules = new Intl.DateTimeFormat("en", { timeZone: zone, timeZoneName: "longOffset" });
      this.name = zone;
    } catch {
      // The browser does not know the zone, so the present offset applies, and is its name.
    }
  }

  /** @param {number} ms */
  #offsetMinutes(ms) {
    if (!this.#rules) return this.#fixedOffset;
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(this.#rules.format(ms)) ?? [];
    return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  }

  /**
   * Returns a time by which an interval of --every has ended. It is longer if the clocks go back.
   * @param {number} start
   * @param {number} length
   */
  intervalEnd(start, length) {
    const end = start + length;
    if (!this.#rules) return length > HOUR ? end + HOUR : end;
    return end + Math.max(0, this.#offsetMinutes(start) - this.#offsetMinutes(end)) * 60_000;
  }

  /**
   * Returns a time such as "2026-12-24 03:00:15.250".
   * @param {number} ms
   */
  full(ms) {
    if (Math.abs(ms) > LATEST) return `@${(ms / 1000).toFixed(3)}`;
    return new Date(ms + this.#offsetMinutes(ms) * 60_000).toISOString().slice(0, -1).replace("T", " ");
  }

  /**
   * Like full(), but omits seconds and fractions that are zero.
   * @param {number} ms
   */
  brief(ms) {
    return this.full(ms).replace(/(:00)?\.000$/, "");
  }

  /**
   * Returns an unambiguous operand for --since or --until.
   * @param {number} ms
   */
  exact(ms) {
    if (Math.abs(ms) > LATEST) return this.full(ms);
    const offset = this.#offsetMinutes(ms);
    return this.full(ms).replace(" ", "T").replace(/\.000$/, "") + (offset === 0 ? "Z" : spellOffset(offset));
  }

  /**
   * Describes a period, and names the day only once if possible.
   * @param {number} since
   * @param {number} until
   */
  span(since, until) {
    const [from, to] = [this.brief(since), this.brief(until)];
    return `${from} – ${from.slice(0, 11) === to.slice(0, 11) ? to.slice(11) : to}`;
  }
}
