// server.js - sends a query to bk-web, and reads the lines of its response.
import { token } from "./address.js";

/**
 * @typedef {[name: string, value?: string]} Option
 * @typedef {{options: Option[], logs: string[], utc: boolean}} Query
 * @typedef {object} Receiver
 * @property {AbortSignal} signal ends the search
 * @property {(row: any) => void} onRow gets each JSON object that the command prints
 * @property {(text: string) => void} onMessage gets each warning or error
 */

/**
 * Returns the command's exit status, or null if it was refused or cut short.
 * Throws only if the signal is aborted.
 * @param {"read" | "logs"} command
 * @param {Query} query
 * @param {Receiver} receiver
 * @returns {Promise<number | null>}
 */
export async function request(command, query, { signal, onRow, onMessage }) {
  let status = null;
  let problem = "The connection to bk-web was lost. Check that it is running.";
  let isCutShort = false;
  try {
    const response = await fetch(command, {
      method: "POST",
      headers: { "Bk-Token": token(), "Content-Type": "application/json" },
      body: JSON.stringify(query),
      signal,
    });
    if (!response.ok || !response.body) problem = await refusal(response);
    else {
      await eachLine(response.body, (line) => {
        signal.throwIfAborted();
        if (line.startsWith("{")) return onRow(parseRow(line));
        const [kind, value] = JSON.parse(line);
        if (kind === "exit") status = value;
        else if (!/^try '.* --help'$/.test(value)) onMessage(value);
        isCutShort ||= kind === "error";
      });
    }
  } catch (error) {
    // A network failure is a TypeError.
    if (!(error instanceof TypeError)) problem = `The response is unreadable: ${error}`;
  }
  signal.throwIfAborted();
  if (isCutShort) return null;
  if (status === null) onMessage(problem);
  return status;
}

/** @param {Response} response */
async function refusal(response) {
  // A proxy's own errors are web pages.
  const isOurs = response.headers.get("Content-Type")?.startsWith("text/plain");
  return isOurs ? (await response.text()).trim() : `The server responded with status ${response.status}.`;
}

/**
 * @param {ReadableStream<Uint8Array>} body
 * @param {(line: string) => void} onLine
 */
async function eachLine(body, onLine) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let unfinished = "";
  for (let chunk; !(chunk = await reader.read()).done; ) {
    const lines = decoder.decode(chunk.value, { stream: true }).split("\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? "";
    for (const line of lines) if (line) onLine(line);
  }
}

/** @param {string} line */
function parseRow(line) {
  const row = JSON.parse(line);
  // A ledger id has 63 bits, which is more than a JavaScript number holds.
  if (row.ledger > Number.MAX_SAFE_INTEGER) row.ledger = /"ledger":(\d+)/.exec(line)?.[1];
  return row;
}

/**
 * Ends a chain of work quietly if its search was replaced.
 * @param {unknown} error
 */
export function ignoreAbort(error) {
  if (!(error instanceof DOMException && error.name === "AbortError")) throw error;
}
