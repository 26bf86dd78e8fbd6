// logs.js - the menu that chooses logs from a list or by a pattern.
import { currentSearch, navigate } from "./address.js";
import { collect } from "./card.js";
import { element, required } from "./dom.js";
import { repeated } from "./queries.js";
import { ignoreAbort } from "./server.js";
import { compact, counted, visible } from "./text.js";

const MAX_CHOICES = 200;
const menu = required("#logs", HTMLDetailsElement);
const choices = required("#log-list", HTMLElement);
const pattern = required("#pattern input", HTMLInputElement);
/** @type {{name: string, entries: number}[]} */
let logs = [];
/** @type {Node[]} */
let problems = [];
let loading = new AbortController();

const hint = (/** @type {string} */ text) => element("p", { class: "hint" }, text);
const isPattern = () => /[*?[]/.test(pattern.value);

/** Lists the logs that contain the typed text or, for a pattern, those that bk-ledger matches. */
async function load() {
  loading.abort();
  loading = new AbortController();
  const options = repeated("match", isPattern() ? [pattern.value.trim()] : []);
  ({ rows: logs, notices: problems } = await collect("logs", { options, logs: [], utc: false }, loading.signal));
  showChoices();
}

function showChoices() {
  const chosen = currentSearch().log;
  const shown = isPattern() ? logs : logs.filter(({ name }) => name.includes(pattern.value.trim()));
  choices.replaceChildren(...problems, ...shown.slice(0, MAX_CHOICES).map(({ name, entries }) => {
    const box = element("input", { type: "checkbox", value: name });
    box.checked = chosen.includes(name);
    box.addEventListener("change", () => {
      const others = currentSearch().log.filter((other) => other !== name);
      navigate({ match: [], log: box.checked ? [...others, name] : others });
    });
    const size = element("small", { title: counted(entries, "entry", "entries") }, compact(entries));
    return element("label", { class: "choice" }, box, element("span", {}, visible(name)), size);
  }));
  if (shown.length > MAX_CHOICES) choices.append(hint(`Type a name to find ${counted(shown.length - MAX_CHOICES, "more log")}.`));
  if (!choices.hasChildNodes()) choices.append(hint(pattern.value ? "No log has such a name." : "The cluster has no logs yet."));
}

/** @param {import("./address.js").Search} search */
export function showLogs({ log, match }) {
  const names = [...log, ...match];
  const label = names.length > 3 ? `${names[0]} and ${names.length - 1} more` : names.join(", ");
  required("#logs b", HTMLElement).textContent = visible(label) || "All logs";
  if (!menu.open) pattern.value = match[0] ?? "";
  for (const box of choices.querySelectorAll("input")) box.checked = log.includes(box.value);
}

/** @param {string} text */
function usePattern(text) {
  menu.open = false;
  navigate({ log: [], match: text ? [text] : [] });
}

let wasPattern = false;
menu.addEventListener("toggle", () => {
  if (!menu.open) return;
  wasPattern = isPattern();
  choices.replaceChildren(hint("Loading…"));
  load().catch(ignoreAbort);
});
pattern.addEventListener("input", () => {
  if (isPattern() || wasPattern) load().catch(ignoreAbort);
  else showChoices();
  wasPattern = isPattern();
});
required("#pattern", HTMLFormElement).addEventListener("submit", () => usePattern(pattern.value.trim()));
required("#all-logs", HTMLElement).addEventListener("click", () => usePattern(""));
