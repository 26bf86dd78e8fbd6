// text.js - shows untrusted text, and numbers.
import { element } from "./dom.js";

/** These characters are invisible, or would reorder the text around them. */
const INVISIBLE = /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu;
/** --find also sees the start of a word after a colour code or an escape. */
const WORD_START = String.raw`(?<=^|\W|(?:\x1b|\\u001b|#033)\[[\d;]*m|\\[nrt]|\\u[\da-fA-F]{4}|#01[125])`;
const MAX_MARKS = 500;

/**
 * Escapes control characters, as bk-read does on a terminal.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(INVISIBLE, (character) => {
    const code = character.charCodeAt(0);
    return code < 0x80 ? `\\x${code.toString(16).padStart(2, "0")}` : `\\u${code.toString(16).padStart(4, "0")}`;
  });
}

/** @type {(text: string, length: number) => string} */
export const shortened = (text, length) => (text.length > length ? `${text.slice(0, length)}…` : text);

/**
 * Returns an expression for the texts of --find. It only marks entries that bk-read selected.
 * @param {{find: string[], ignoreCase: boolean}} search
 */
export function markPattern({ find, ignoreCase }) {
  const patterns = find
    .toSorted((a, b) => b.length - a.length)
    .map((text) => {
      const literal = text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
      return `(?=${literal})${/^\w/.test(text) ? WORD_START : ""}${literal}${/\w$/.test(text) ? "\\b" : ""}`;
    });
  return patterns.length > 0 ? new RegExp(patterns.join("|"), ignoreCase ? "gi" : "g") : null;
}

/**
 * @param {string} text
 * @param {RegExp | null} pattern
 */
export function marked(text, pattern) {
  const nodes = [];
  let end = 0;
  for (const found of pattern ? text.matchAll(pattern).take(MAX_MARKS) : []) {
    nodes.push(visible(text.slice(end, found.index)), element("mark", {}, visible(found[0])));
    end = found.index + found[0].length;
  }
  return [...nodes, visible(text.slice(end))];
}

/**
 * Returns an entry's text. Invalid UTF-8 becomes U+FFFD.
 * @param {{payload?: string, payload_b64?: string}} row
 */
export function payloadOf({ payload, payload_b64: encoded = "" }) {
  if (payload !== undefined) return payload;
  const binary = atob(encoded);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return new TextDecoder().decode(bytes);
}

export const number = new Intl.NumberFormat("en", { maximumSignificantDigits: 15 }).format;
export const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 }).format;

/** @type {(count: number, one: string, many?: string) => string} */
export const counted = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;
