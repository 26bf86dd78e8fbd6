// card.js - the frame of one result: its heading, command, state and messages.
import { button, copy, element, required } from "./dom.js";
import { shellCommand } from "./queries.js";
import { request } from "./server.js";
import { shortened, visible } from "./text.js";

/** @import {Query} from "./server.js" */

const MAX_MESSAGES = 10;
/** @type {Card[]} */
const cards = [];

/** Several commands of one search often print the same message, so it is shown once. */
function showMessages() {
  const texts = new Set(cards.flatMap((card) => [...card.messages]));
  const isError = (/** @type {string} */ text) => cards.some((card) => card.hasFailed && card.messages.has(text));
  required("#notices", HTMLElement).replaceChildren(...texts.values().map((text) => notice(text, isError(text))));
}

/**
 * @param {string} text
 * @param {boolean} isError
 */
function notice(text, isError) {
  return element("p", { class: isError ? "notice error" : "notice" }, visible(shortened(text, 2000)));
}

/**
 * Runs a small command outside a card, and returns its rows and the elements for its messages.
 * @param {"read" | "logs"} command
 * @param {Query} query
 * @param {AbortSignal} signal
 */
export async function collect(command, query, signal) {
  const rows = /** @type {any[]} */ ([]);
  const messages = new Set();
  const status = await request(command, query, { signal, onRow: (row) => rows.push(row), onMessage: (text) => messages.add(text) });
  return { rows, notices: [...messages].slice(-MAX_MESSAGES).map((text) => notice(text, status !== 0)) };
}

export class Card {
  /** @type {Set<string>} */
  messages = new Set();
  hasFailed = false;
  heading = element("h2", { tabindex: "-1" });
  caption = element("span", { class: "caption", role: "status" });
  body = element("div", { class: "body" });
  #badge = element("span", { class: "badge", hidden: "" }, "Incomplete");
  #command = element("code", { tabindex: "0", title: "The equivalent command" });
  #controller = new AbortController();

  /**
   * @param {string} id
   * @param {() => void} [close] makes a button that closes the card
   */
  constructor(id, close) {
    const copier = button("Copy", () => copy(copier, this.#command.textContent), { title: "Copy the command" });
    const head = element("div", { class: "head" }, this.heading, this.#badge, this.caption);
    if (close) head.append(button("×", close, { class: "close", "aria-label": "Close" }));
    this.root = required(`#${id}`, HTMLElement);
    this.root.append(head, element("div", { class: "command" }, this.#command, copier), this.body);
    cards.push(this);
  }

  get signal() {
    return this.#controller.signal;
  }

  /** Ends the card's commands, and hides it. */
  close() {
    this.#controller.abort();
    this.#controller = new AbortController();
    this.root.hidden = true;
    this.body.replaceChildren();
    this.forgetProblems();
  }

  /**
   * Shows the card in its loading state.
   * @param {string} title
   */
  open(title) {
    this.close();
    this.root.hidden = false;
    this.root.ariaBusy = "true";
    this.heading.textContent = visible(title);
    this.caption.textContent = "Searching…";
    this.#command.textContent = "";
    this.body.append(element("div", { class: "skeleton" }));
  }

  /** @param {Query} query */
  showCommand(query) {
    this.#command.textContent = shellCommand(query);
  }

  /**
   * @param {string} caption
   * @param {Node[]} content
   */
  show(caption, ...content) {
    this.root.ariaBusy = "false";
    this.caption.textContent = caption;
    this.body.replaceChildren(...content);
  }

  /**
   * Explains why there is nothing to show. If a command failed, that is the reason.
   * @param {string} title
   * @param {(Node | string)[]} advice
   */
  showNothing(title, ...advice) {
    const [headline, ...rest] = this.hasFailed ? ["The search failed", "The message above gives the reason."] : [title, ...advice];
    this.#badge.hidden = true;
    this.show("", element("div", { class: "nothing" }, element("strong", {}, headline), element("p", {}, ...rest)));
  }

  forgetProblems() {
    this.messages.clear();
    this.hasFailed = false;
    this.#badge.hidden = true;
    showMessages();
  }

  /**
   * Runs a command for this card. Any failure marks the result as incomplete.
   * @param {Query} query
   * @param {(row: any) => void} onRow
   * @param {{command?: "read" | "logs", signal?: AbortSignal}} settings
   */
  async run(query, onRow, { command = "read", signal = this.signal } = {}) {
    let hasMessage = false;
    const onMessage = (/** @type {string} */ text) => {
      hasMessage = true;
      if (this.messages.has(text)) return;
      // The last messages include the one that ended the command.
      if (this.messages.size === MAX_MESSAGES) this.messages.delete([...this.messages][0]);
      this.messages.add(text);
      showMessages();
    };
    const status = await request(command, query, { signal, onRow, onMessage });
    if (status !== 0) {
      if (!hasMessage) onMessage(`The command exited with status ${status}.`);
      this.hasFailed = true;
      this.#badge.hidden = false;
      showMessages();
    }
    return status;
  }
}
