// main.js - runs the search in the address: first its period, and then each card's command.
import { addressOf, currentSearch, watchAddress } from "./address.js";
import { collect } from "./card.js";
import { chartCard, showChart, showPercentiles, statsCard } from "./charts.js";
import { Clock } from "./clock.js";
import { copy, required } from "./dom.js";
import { showTopValues, topCard } from "./fields.js";
import { showPeriod, showSearch } from "./form.js";
import { latestListed, listCard, showList } from "./list.js";
import { fixedPeriod, periodQuery } from "./queries.js";
import { ignoreAbort } from "./server.js";

/**
 * @import {Search} from "./address.js"
 * @import {View} from "./queries.js"
 */

/** @type {View | undefined} The search on the page, once its period is known. */
let shown;

/** @param {Search} search */
const withoutSummaries = (search) => addressOf({ ...search, top: "", stats: "" });

/**
 * Starts or closes the summaries whose fields have changed.
 * @param {View} view
 * @param {Search} [previous]
 */
function showSummaries(view, previous) {
  const summaries = /** @type {const} */ ([
    ["top", topCard, "Top values", showTopValues],
    ["stats", statsCard, "Percentiles", showPercentiles],
  ]);
  for (const [key, card, title, show] of summaries) {
    const field = view.search[key];
    if (field === previous?.[key]) continue;
    card.close();
    if (!field) continue;
    card.open(`${title} of ${field}`);
    show(view).catch(ignoreAbort);
  }
}

/** @param {Search} search */
async function start(search) {
  shown = undefined;
  topCard.close();
  statsCard.close();
  chartCard.open("Matches");
  listCard.open("Entries");
  /** @type {import("./queries.js").Period | undefined} */
  let period;
  await listCard.run(periodQuery(search), (row) => (period = row));
  if (!period) {
    chartCard.close();
    return listCard.showNothing("The period is unknown");
  }
  shown = { search, period, clock: new Clock(period) };
  showPeriod(shown);
  showSummaries(shown);
  const { signal } = listCard;
  await Promise.all([showList(shown), showChart(shown)]);
  // For bk-read, a new cluster is an error, because the pattern for all logs matches none.
  if (!listCard.hasFailed || search.log.length + search.match.length > 0) return;
  const { rows, notices } = await collect("logs", { options: [], logs: [], utc: false }, signal);
  if (rows.length + notices.length > 0) return;
  chartCard.close();
  listCard.open("Entries");
  listCard.showNothing("This cluster has no logs yet", "Store some with bk-add or bk-ship, and then search again.");
}

watchAddress((isRefresh) => {
  const search = currentSearch();
  const focused = document.activeElement;
  const wasInChart = chartCard.root.contains(focused);
  if (shown && !isRefresh && withoutSummaries(search) === withoutSummaries(shown.search)) {
    const previous = shown.search;
    shown = { ...shown, search };
    showSummaries(shown, previous);
  } else {
    showSearch(search);
    start(search).catch(ignoreAbort);
  }
  // A keyboard user continues near the control that has just disappeared.
  if (focused && !focused.checkVisibility() && !focused.closest(".menu")) {
    (wasInChart ? chartCard : listCard).heading.focus({ preventScroll: true });
  }
});

/**
 * Ends a period such as "the last hour" after the listed entries, so that later ones cannot displace them.
 * @param {View} view
 */
function linkedPeriod(view) {
  const { since, until, now } = view.period;
  if (since === null || until !== null || since >= now) return fixedPeriod(view);
  return fixedPeriod({ ...view, period: { ...view.period, until: Math.max(now, latestListed + 1) } });
}

const link = required("#link", HTMLElement);
link.addEventListener("click", () => {
  const search = currentSearch();
  copy(link, addressOf(shown && !search.live ? { ...search, ...linkedPeriod(shown) } : search));
});
required("#skip", HTMLElement).addEventListener("click", () => listCard.heading.focus());
