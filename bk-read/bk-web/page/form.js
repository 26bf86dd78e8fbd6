// form.js - the controls that show and change the search.
import { currentSearch, navigate } from "./address.js";
import { button, element, required } from "./dom.js";
import { showLogs } from "./logs.js";
import { visible } from "./text.js";

/** @import {Search} from "./address.js" */

const PRESETS = [
  ["Last 5 minutes", "5m", ""],
  ["Last 15 minutes", "15m", ""],
  ["Last hour", "1h", ""],
  ["Last 6 hours", "6h", ""],
  ["Last 24 hours", "24h", ""],
  ["Last 7 days", "7d", ""],
  ["Last 30 days", "30d", ""],
  ["Today", "today", ""],
  ["Yesterday", "yesterday", "today"],
  ["All time", "", ""],
];

const input = (/** @type {string} */ name) => required(`input[name=${name}]`, HTMLInputElement);
const periodMenu = required("#period", HTMLDetailsElement);
const zone = required("#zone", HTMLSelectElement);
const live = required("#live", HTMLElement);

/**
 * Splits at blanks, except within double quotes. There, two quotes stand for one.
 * @param {string} text
 */
function splitWords(text) {
  return [...text.matchAll(/"((?:[^"]|"")+)"(?!\S)|\S+/g)].map(([word, quoted]) => quoted?.replaceAll('""', '"') ?? word);
}

/** @param {string[]} words */
function joinWords(words) {
  return words.map((word) => (/^"|\s/.test(word) ? `"${word.replaceAll('"', '""')}"` : word)).join(" ");
}

/**
 * Applies what has been typed, together with other changes.
 * @param {Partial<Search>} changes
 */
function submit(changes = {}) {
  const search = { ...currentSearch(), ...changes };
  const condition = input("where").value.trim();
  input("where").value = "";
  navigate({
    ...search,
    find: splitWords(input("find").value),
    grep: [input("grep").value, ...search.grep.slice(1)],
    where: [...search.where, condition],
    ignoreCase: input("ignore-case").checked,
    journal: input("journal").checked,
  });
}

/**
 * @param {"grep" | "where" | "unless"} option
 * @param {string} text
 */
function chip(option, text) {
  const remove = () => navigate({ [option]: currentSearch()[option].filter((other) => other !== text) });
  const remover = button("×", remove, { "aria-label": visible(`Remove ${text}`) });
  return element("li", { class: option }, element("span", {}, option), element("code", {}, visible(text)), remover);
}

/** @param {Search} search */
function periodLabel({ since, until }) {
  const preset = PRESETS.find(([, from, to]) => from === since && to === until);
  if (preset) return preset[0];
  if (since && until) return `${since} – ${until}`;
  return since ? `Since ${since}` : `Until ${until}`;
}

/** @param {Search} search */
export function showSearch(search) {
  for (const [name, text] of [["find", joinWords(search.find)], ["grep", search.grep[0] ?? ""]]) {
    // Text that is typed but not yet applied survives a change to another part of the search.
    if (input(name).defaultValue !== text) input(name).value = input(name).defaultValue = text;
  }
  input("since").value = search.since;
  input("until").value = search.until;
  input("ignore-case").checked = search.ignoreCase;
  input("journal").checked = search.journal;
  zone.value = search.utc ? "1" : "";
  live.ariaPressed = `${search.live}`;
  required("#period b", HTMLElement).textContent = periodLabel(search);
  required("#conditions", HTMLElement).replaceChildren(
    ...search.grep.slice(1).map((text) => chip("grep", text)),
    ...search.where.map((text) => chip("where", text)),
    ...search.unless.map((text) => chip("unless", text)),
  );
  showLogs(search);
  document.title = [joinWords(search.find), ...search.grep, ...search.where, ...search.log, ...search.match, "bk-web"].filter(Boolean).join(" · ");
}

/**
 * Rewrites a period that the chart has set in the zone of the other times.
 * @param {import("./queries.js").View} view
 */
export function showPeriod({ search, period: { since, until }, clock }) {
  const isFixed = (/** @type {string} */ text) => /^\d{4}-.*T/.test(text);
  if (since === null || !isFixed(search.since)) return;
  if (until !== null && !isFixed(search.until)) return;
  required("#period b", HTMLElement).textContent = until === null ? `Since ${clock.brief(since)}` : clock.span(since, until);
}

/**
 * @param {string} since
 * @param {string} until
 */
function usePeriod(since, until) {
  periodMenu.open = false;
  submit({ since, until, live: currentSearch().live && !until });
}

required("#presets", HTMLElement).append(
  ...PRESETS.map(([label, since, until]) => button(label, () => usePeriod(since, until), { class: "choice" })),
);
required("#range", HTMLElement).addEventListener("submit", () => usePeriod(input("since").value.trim(), input("until").value.trim()));
required("#search", HTMLElement).addEventListener("submit", () => submit());
for (const name of ["ignore-case", "journal"]) input(name).addEventListener("change", () => submit());
zone.addEventListener("change", () => submit({ utc: zone.value !== "" }));
live.addEventListener("click", () => submit(currentSearch().live ? { live: false } : { live: true, until: "" }));
document.addEventListener("submit", (event) => event.preventDefault());
document.addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  input("find").focus();
});

for (const menu of [periodMenu, required("#logs", HTMLDetailsElement)]) {
  const closeIfOutside = (/** @type {Event} */ event) => (menu.open &&= event.composedPath().includes(menu));
  document.addEventListener("pointerdown", closeIfOutside);
  document.addEventListener("focusin", closeIfOutside);
  menu.addEventListener("keydown", (event) => (menu.open &&= event.key !== "Escape"));
  menu.addEventListener("toggle", () => {
    const hasLostFocus = !menu.open && (menu.contains(document.activeElement) || document.activeElement === document.body);
    if (hasLostFocus) menu.querySelector("summary")?.focus({ preventScroll: true });
  });
}
