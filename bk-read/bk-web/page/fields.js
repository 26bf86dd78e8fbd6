// fields.js - shows an entry's fields and a field's top values, with the actions on them.
import { currentSearch, navigate } from "./address.js";
import { Card } from "./card.js";
import { button, element, required } from "./dom.js";
import { equality, matches } from "./queries.js";
import { counted, number, payloadOf, shortened, visible } from "./text.js";

const MAX_VALUE_LENGTH = 1000;
const TOP_VALUES = 10;

export const topCard = new Card("top", () => navigate({ top: "" }));

/**
 * Makes the buttons that select and exclude a value.
 * @param {string} key
 * @param {string} value
 * @param {boolean} isExact false if the value was not valid UTF-8
 */
function valueActions(key, value, isExact) {
  if (!isExact || value.length > MAX_VALUE_LENGTH) return [];
  const condition = equality(key, value);
  /** @param {"where" | "unless"} option */
  const add = (option) => () => navigate({ [option]: [...currentSearch()[option], condition] });
  return [
    button("Select", add("where"), { "aria-label": visible(`Select ${condition}`) }),
    button("Exclude", add("unless"), { "aria-label": visible(`Exclude ${condition}`) }),
  ];
}

/**
 * Makes the buttons that summarize a field.
 * @param {string} key
 * @param {string} value
 */
function summaryActions(key, value) {
  /** @param {"top" | "stats"} card */
  const show = (card) => () => {
    if (currentSearch()[card] !== key) navigate({ [card]: key });
    required(`#${card} h2`, HTMLElement).focus();
  };
  const top = button("Top values", show("top"), { "aria-label": visible(`Top values of ${key}`) });
  const stats = button("Percentiles", show("stats"), { "aria-label": visible(`Percentiles of ${key}`) });
  // Only bk-read decides what is a number or a duration, but either begins like this.
  return /^[-+.]*\d/.test(value) ? [top, stats] : [top];
}

const cellText = (/** @type {string} */ text) => visible(shortened(text, MAX_VALUE_LENGTH));

/** @param {{fields?: Record<string, string>, fields_b64?: Record<string, string>, fields_omitted?: boolean}} row */
export function fieldTable({ fields = {}, fields_b64: encoded = {}, fields_omitted: hasOthers }) {
  /** @type {(key: string, value: string, isExact: boolean) => Node} */
  const line = (key, value, isExact) => element("div", {},
    element("span", { class: "key" }, visible(key)),
    element("span", { class: "value" }, cellText(value)),
    element("span", { class: "actions" }, ...valueActions(key, value, isExact), ...summaryActions(key, value)));
  const table = element("div", { class: "fields" },
    ...Object.entries(fields).map(([key, value]) => line(key, value, true)),
    ...Object.entries(encoded).map(([key, value]) => line(key, payloadOf({ payload_b64: value }), false)));
  if (hasOthers) table.append(element("p", { class: "hint" }, "Further fields appear only in the text above."));
  if (table.hasChildNodes()) return table;
  return element("p", { class: "hint" }, "This entry has no fields. A named group in the expression makes one.");
}

/** @param {import("./queries.js").View} view */
export async function showTopValues(view) {
  const key = view.search.top;
  // A tally drops a final newline, which must not be the value's own.
  const query = matches(view, ["tally"], ["format", `%{${key}}\\n`]);
  /** @type {{count: number, value: string, value_b64?: string}[]} */
  const rows = [];
  let total = 0;
  let distinct = 0;
  topCard.showCommand(query);
  await topCard.run(query, (row) => {
    total += row.count;
    if (distinct++ < TOP_VALUES) rows.push(row);
  });
  if (total === 0) return topCard.showNothing("No values");
  const lines = rows.map(({ count, value, value_b64: encoded }) => {
    const line = element("div", {},
      element("span", { class: "count" }, number(count), element("small", {}, `${((100 * count) / total).toFixed(1)}%`)),
      value === "" ? element("span", { class: "value hint" }, "absent or empty") : element("span", { class: "value" }, cellText(value)),
      element("span", { class: "actions" }, ...(value === "" ? [] : valueActions(key, value, encoded === undefined))));
    line.style.setProperty("--share", `${(100 * count) / rows[0].count}%`);
    return line;
  });
  const shown = distinct > TOP_VALUES ? `${TOP_VALUES} of ` : "";
  topCard.show(shown + counted(distinct, "value"), element("div", { class: "fields top" }, ...lines));
}
