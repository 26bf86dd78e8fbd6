// browser.mjs CASE ADDRESS PID: runs one case of browser.bats against that bk-web.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { add, eventually, launch, shell, User } from "./browser-user.mjs";

const [name, address, serverPid] = process.argv.slice(2);
const browser = await launch();
const arrive = (search = "", settings = {}) => User.arrive(browser, `${address}&${search}`, settings);
const range = (count) => [...Array(count).keys()];
const linesOf = (text) => text.trimEnd().split("\n");

/** 12:00 in Berlin, the server's zone. */
const NOON = Date.parse("2026-06-15T10:00:00Z");
const HOUR = "since=2026-06-15+12:00&until=2026-06-15+13:00";
const at = (seconds) => new Date(NOON + seconds * 1000).toISOString();

/** Stores an hour with a request every 10 s. From 12:40 to 12:42, another fails each second. */
function storeIncident() {
  const usual = range(360).map((i) => [10 * i, `request=u${i} path=${i % 3 ? "/cart" : "/healthz"} status=200 took=${20 + (i % 7)}ms`]);
  const failed = range(120).map((i) => [2400.5 + i, `request=f${i} path=/pay status=504 took=${3000 + i}ms msg="upstream timeout"`]);
  const web = [...usual, [600.5, 'request=w1 status=504 took=1s msg="timeout"'], [700.5, "timeouts=0"], ...failed];
  add("web.1", web.sort(([a], [b]) => a - b).map(([time, text]) => `${at(time)} ${text}`), "--line-time");
  add("db.1", range(120).map((i) => `${at(2400.25 + i)} request=f${i} pool exhausted\n\tat Pool.take(Pool.java:${i})\n\tat Db.query(Db.java:7)`), "--line-time");
  add("mail.1", [`${at(2519.75)} request=f119 of another service`], "--line-time");
}

async function incident() {
  storeIncident();
  const user = await arrive();
  const { page } = user;
  await user.sees("#list .nothing", /No matching entries in this period/);
  await page.locator("#logs summary").click();
  await page.getByLabel("web.1").check();
  await page.getByLabel("db.1").check();
  await page.locator("#period summary").click();
  await page.getByLabel("Since").fill("15 Jun 2026 noon");
  await user.type("Until", "2026-06-15 13:00");
  await user.sees("#chart h2", "602 matches");
  await user.type("Words", "timeout");
  await user.sees("#chart h2", "121 matches");
  await user.sees("summary mark", Array(100).fill("timeout"));

  await user.drag(41.9 / 60, 40.1 / 60);
  await user.sees("#chart h2", "120 matches");
  await user.sees("#period b", "2026-06-15 12:40 – 12:42");
  await page.goBack();
  await user.sees("#chart h2", "121 matches");
  await page.goForward();
  await user.sees("#chart h2", "120 matches");
  await user.sees("summary time >> nth=0", "2026-06-15 12:41:59.500");
  assert.match(await user.text("#chart .times"), /^12:40/);

  await user.openEntry(0);
  await user.click("Percentiles of took");
  await user.sees("#stats .caption", /^120 values/);
  await page.locator("#stats .area").press("End");
  await user.sees("#stats .readout b", "p99 3.119 · p90 3.119 · p50 3.119 · 1 value");
  await user.click("Top values of path");
  await user.sees("#top .value", ["/pay"]);
  assert.equal(await user.repeat("#top"), "120\t/pay\n");
  await user.click("Select request=f119");
  await user.sees("#chart h2", "1 match");
  await user.type("Words", "");
  await user.sees("summary .log", ["web.1", "db.1"]);
  assert.deepEqual(linesOf(await user.repeat("#list", "-o '%n\\n'")), ["db.1", "web.1"]);

  await user.openEntry(1);
  await user.sees(".whole", /pool exhausted\n\tat Pool.take\(Pool.java:119\)\n\tat Db.query\(Db.java:7\)$/);
  await user.sees(".neighbours .text", /^.*=f119 .*\n.*=f118 .*\n.*=f117 .*\n.*=f116 .*$/);
  await user.click("Show older");
  await user.sees(".neighbours .text >> nth=23", /=f96 /);

  await page.getByLabel("Time zone").selectOption("UTC");
  await user.sees("summary time", ["2026-06-15 10:41:59.500", "2026-06-15 10:41:59.250"]);
  await user.sees("#chart .times", /^10:40/);

  // Unlike "!=", an exclusion keeps the entries that lack the field.
  await user.click("Remove request=f119");
  await user.sees("#chart h2", "252 matches");
  await page.locator("#top").getByRole("button", { name: "Exclude path=/pay" }).click();
  await user.sees("#chart h2", "132 matches");
  await page.locator("#top").getByRole("button", { name: "Close" }).click();
  await page.locator("#stats").getByRole("button", { name: "Close" }).click();
  await user.type("Words", "Db.query");
  await user.sees("summary .text >> nth=0", /=f119 pool exhausted … Db.query\(Db.java:7\)/);
  assert.equal(await user.text("#notices"), "");
}

async function keyboard() {
  storeIncident();
  const user = await arrive(HOUR, { viewport: { width: 360, height: 740 } });
  const { page } = user;
  await user.sees("#chart h2", "603 matches");
  await user.tabTo("#logs summary");
  await user.press("Enter", "Tab");
  await page.keyboard.type("w*");
  await user.sees("#log-list span", ["web.1"]);
  await user.press("Enter");
  await user.sees("#chart h2", "482 matches");
  await user.press("/");
  await page.keyboard.type('"UPSTREAM timeout" pay');
  await user.tabTo("[name=ignore-case]");
  await user.press("Space");
  await user.sees("#chart h2", "120 matches");

  // Each of the 120 bars has 30 s.
  await user.tabTo("#chart .area");
  await user.press("Home", ...Array(8).fill("PageDown"), "Shift+ArrowRight");
  await user.sees("#chart .readout b", "60 matches");
  await user.press("Enter");
  await user.sees("#chart h2", "60 matches");
  await user.sees("#list .caption", /^60 entries/);
  await user.tabTo("summary.line");
  await user.press("ArrowDown", "Enter");
  await user.sees(".whole mark", ["pay", "upstream timeout"]);
  assert.equal(await user.text(".opened .notice"), "");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
  await user.tabTo('[aria-label="Select request=f58"]');
  await user.press("Enter");
  await user.sees("summary .text", /^\S+ request=f58 .*$/);
  await user.tabTo("#link", "Shift+Tab");
  await user.press("Enter");
  await user.sees("#link", "Copied");

  const link = await user.clipboard();
  const token = address.split("token=")[1];
  const entries = await user.entries();
  assert.ok(!`${link} ${page.url()}`.includes(token));
  await page.reload();
  await eventually(user.entries, entries);
  const tab = await user.newTab(link);
  await eventually(tab.entries, entries);
  assert.equal(await tab.page.getByLabel("Words").inputValue(), '"UPSTREAM timeout" pay');
  await tab.page.close();

  const stranger = await User.arrive(browser, link);
  await stranger.sees("#notices .error", /token/);
  assert.deepEqual(await stranger.entries(), []);
}

async function hostileText() {
  const markup = "<img src=x onerror=alert(1)><script>alert(2)</script>";
  const value = `-'"$(touch owned)" \`touch owned\` \\ !x ${markup}\x1b[2J\n\u202e or a=b`;
  const log = "evil\u202egol";
  add(log, [
    JSON.stringify({ "&lt;b'": value, plain: "a\\b\tc" }),
    JSON.stringify({ [markup]: "other" }),
    `${markup} \x07\x1b[31mred\x1b[0m reddish \u202eright`,
    Buffer.from("bad=\xff\xc3( tail", "latin1"),
  ]);
  const user = await arrive();
  const { page } = user;
  await user.sees("summary .log", Array(4).fill("evil\\u202egol"));
  assert.deepEqual((await user.entries()).slice(0, 2), ["bad=\ufffd\ufffd( tail", `${markup} \\x07\\x1b[31mred\\x1b[0m reddish \\u202eright`]);
  await user.openEntry(0);
  await user.sees(".fields .value", ["\ufffd\ufffd("]);
  await user.openEntry(2);
  await user.sees(".fields p", /Further fields/);
  await user.openEntry(3);
  await user.click("Top values of plain");
  await user.sees("#top .value", ["absent or empty", "a\\b\tc"]);
  await page.locator("#top").getByRole("button", { name: "Select" }).click();
  await user.sees("#chart h2", "1 match");
  await page.goBack();

  await user.sees("#chart h2", "4 matches");
  await user.openEntry(3);
  await user.sees(".fields .key", ["&lt;b'", "plain"]);
  await user.click("Top values of &lt;b'");
  await user.sees("#top .value >> nth=1", /<script>/);
  await page.locator(".opened").getByRole("button", { name: "Select &lt;b'" }).click();
  await user.sees("#chart h2", "1 match");
  assert.equal(await user.repeat("#list", "-o '%e'"), "0");
  assert.equal(await page.locator("main :is(img, script)").count(), 0);

  const words = ["red", "\u202eright", "\x07", "<script>"].map((word) => ["find", word]);
  await page.goto(`${address}&${new URLSearchParams([["log", log], ["grep", "-?'?\\$?<img"], ...words])}`);
  await user.sees("summary mark", ["<script>", "\\x07", "red", "\\u202eright"]);
  assert.equal(await user.repeat("#list", "-o '%e'"), "2");
  assert.equal(shell("find . -name owned"), "");

  await page.goto(`${address}&${new URLSearchParams({ log: markup, where: markup, top: markup })}`);
  await user.sees("#notices .error", /<img src=x.* is not a valid log name/);
  assert.equal(await page.locator("main :is(img, script)").count(), 0);
}

async function paging() {
  let seed = Number(process.env.SEED ?? 1);
  const random = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
  const stored = {
    same: range(230).map(() => 30),
    unsorted: range(310).map(() => random(60)),
    sorted: range(100).map((i) => i),
    short: [30],
  };
  for (const [log, times] of Object.entries(stored)) {
    const lines = times.flatMap((time, i) => [`${at(time)} keep ${log} ${i}`, `${at(time)} skip`]);
    // Each run of bk-add starts a ledger.
    for (const part of [lines.slice(0, 260), lines.slice(260)]) if (part.length > 0) add(log, part, "--line-time");
  }
  const user = await arrive(`${HOUR}&find=keep`);
  await user.sees("#chart h2", "641 matches");
  await user.sees("#list .caption", /^100 entries/);
  add("same", [`${at(30)} keep a later entry`], "--line-time");

  // The response loses its newest entries, and its end.
  await user.page.route("**/read", async (route) => {
    const lines = linesOf(await (await route.fetch()).text());
    await route.fulfill({ body: `${lines.slice(0, 20).join("\n")}\n` });
  }, { times: 1 });
  await user.click("Load older entries");
  await user.sees("#notices .error", /connection/);
  await user.click("Loading failed. Try again");
  for (const count of [200, 300, 400, 500, 600]) {
    await user.sees("#list .caption", new RegExp(`^${count} entries`));
    await user.page.locator(".foot button").click();
  }
  await user.sees(".foot", "There are no older matches.");
  const shown = (await user.entries()).map((line) => line.split(" "));
  assert.equal(shown.length, 641);
  for (const [log, times] of Object.entries(stored)) {
    assert.deepEqual(shown.filter((words) => words[2] === log).map((words) => Number(words[3])), range(times.length).reverse());
  }
  assert.equal(await user.text("#notices"), "");

  // Sorted logs appear exactly as bk-read merges them.
  await user.page.goto(`${address}&${HOUR}&log=sorted&log=short&find=keep`);
  await eventually(user.entries, linesOf(shell("bk-read --merge --find keep sorted short")).reverse().slice(0, 100));
}

async function repeatedHour() {
  add("app", ["2026-10-25T00:30:00Z summer", "2026-10-25T01:30:00Z winter"], "--line-time");
  const user = await arrive("since=2026-10-25+01:00&until=2026-10-25+04:00");
  await user.sees("summary time", Array(2).fill("2026-10-25 02:30:00.000"));
  await user.sees("#chart .times", /02:00.*02:.*03:/);
  await user.drag(0.51, 0.74);
  await user.sees("summary .text", /^\S+ winter$/);
  await user.sees("#chart h2", "1 match");
  assert.match(await user.repeat("#list"), /^\S+ winter\n$/);
}

/** The last bar of all time lies in the past, and its day has 25 hours. */
async function lastBar() {
  add("app", ["2025-08-01T12:00:00Z first", "2025-10-26T22:30:00Z last"], "--line-time");
  const user = await arrive("since=");
  await user.sees("#chart .caption", "1d per bar");
  await user.drag(0.995, 0.999);
  await user.sees("#chart h2", "1 match");
  assert.equal(await user.text("#period b"), "2025-10-26 00:00 – 2025-10-27 00:00");

  add("app", ["present"]);
  await user.page.goto(`${address}&since=1h`);
  await user.sees("#chart .caption", /30s per bar/);
  await user.drag(0.5, 0.999);
  await user.sees("#period b", /^Since /);
}

async function laterLink() {
  add("app", ["before the search"]);
  const user = await arrive();
  await user.sees("summary .text", ["before the search"]);
  // This entry arrives after the period is resolved, but before the list is read.
  await user.page.route("**/read", async (route) => {
    const response = await route.fetch();
    add("app", ["during the search"]);
    await route.fulfill({ response });
  }, { times: 1 });
  await user.click("Search");
  const listed = ["during the search", "before the search"];
  await user.sees("summary .text", listed);
  add("app", ["after the search"]);
  await user.click("Copy link");
  await user.sees("#link", "Copied");
  const tab = await user.newTab(await user.clipboard());
  await tab.sees("#list .caption", /newest first/);
  assert.deepEqual(await tab.entries(), listed);
}

async function newlines() {
  add("app", ['{"msg":"failed"}', '{"msg":"failed\\n"}', '{"msg":"failed\\n"}', "\r\n \n  Failed in main\n\tat A.b(A.java:1)"]);
  const user = await arrive("top=msg");
  await user.sees("#list .caption", /^4 entries/);
  assert.equal((await user.entries())[0], "  Failed in mainmore");
  await user.sees("#top .caption", "3 values");
  await user.page.locator("#top").getByRole("button", { name: "Select" }).first().click();
  await user.sees("#chart h2", "2 matches");
}

/** manual.bats runs this case, with the manual's configuration of nginx. */
async function behindProxy() {
  const user = await User.arrive(browser, address, { ignoreHTTPSErrors: true, httpCredentials: { username: "ann", password: "secret" } });
  await user.type("Words", "7f3a");
  await user.sees("summary .text", ["request 7f3a"]);
  await user.click("Live");
  add("app", ["response 7f3a"]);
  await user.sees("summary .text", ["response 7f3a", "request 7f3a"]);
  assert.ok(user.page.url().startsWith(`${address}#`));
}

async function failures() {
  const user = await arrive();
  const { page } = user;
  await user.sees("#list .nothing", /no logs yet/);
  add("app", [`${at(0)} took=5`, `${at(1)} took=slow`], "--line-time");
  await user.click("Search");
  await user.click("Search all time");
  await user.sees("#chart h2", "2 matches");
  await page.getByLabel("Words").fill("took");
  await page.locator("#logs summary").click();
  await page.getByLabel("app").check();
  await user.press("Escape");
  assert.equal(await page.getByLabel("Words").inputValue(), "took");
  await user.type("Add a condition", "took>1");
  await user.sees("#notices .notice:not(.error)", /^[^\n]*took[^\n]*$/);
  await user.sees("#chart h2", "1 match");
  assert.equal(await page.locator(".badge:visible").count(), 0);

  await user.type("Expression", "(");
  await user.sees("#notices .error", /^[^\n]*--grep[^\n]*$/);
  await user.sees("#list .nothing", /The search failed/);
  await page.goto(`${address}&since=teatime`);
  await user.sees("#notices .error", /teatime/);

  await page.goto(`${address}&${HOUR}&log=app&log=missing`);
  await user.sees("#notices .error", /missing: no such/);
  await user.sees(".badge:visible", ["Incomplete", "Incomplete"]);
  assert.equal((await user.entries()).length, 2);

  const journal = { __REALTIME_TIMESTAMP: `${NOON}000`, _HOSTNAME: "host", SYSLOG_IDENTIFIER: "cron", MESSAGE: "job=7 done", PRIORITY: "6" };
  add("journal", [JSON.stringify(journal)]);
  await page.goto(`${address}&log=journal&journal=1&since=`);
  await user.sees("summary .text", /host cron: job=7 done$/);
  await user.openEntry(0);
  await user.click("Select job=7");
  await user.sees("#conditions code", ["job=7"]);
  await user.sees("#chart h2", "1 match");

  await user.click("Live");
  await user.sees("#list .caption", /^Following · 1 entry/);
  process.kill(Number(serverPid), "SIGKILL");
  await user.sees("#list .caption", "Following has stopped");
  await user.sees("#notices .error", /connection to bk-web was lost/);
  await user.sees("#list .badge:visible", ["Incomplete"]);
}

async function load() {
  const children = () => readFileSync(`/proc/${serverPid}/task/${serverPid}/children`, "utf8").split(" ").length - 1;
  add("app", ["big ".repeat(1_310_687)]);
  const user = await arrive("log=app&find=big");
  const { page } = user;
  const size = () => page.evaluate(() => document.body.innerHTML.length);
  await user.openEntry(0);
  await user.sees(".opened h3 small", /5,242,748 bytes/);
  await user.sees(".neighbours .current .log", "app");
  assert.ok((await size()) < 100_000);
  await page.locator(".whole").press("End");
  await eventually(async () => (await user.texts(".whole > div")).length > 1, true);

  await page.getByLabel("Words").fill("line");
  await user.click("Live");
  await user.sees(".waiting:visible", "Waiting for matches");
  await eventually(children, 1);
  const writer = spawn("bk-add", ["-q", "app"], { stdio: ["pipe", "inherit", "inherit"] });
  let written = 0;
  const timer = setInterval(() => writer.stdin.write(range(1000).map(() => `line ${written++}\n`).join("")), 100);
  await eventually(() => written >= 20_000, true);
  await user.sees("#list .caption", /newest 200 of/);
  // The page takes input while the entries arrive, and an open entry stays where it is.
  await page.locator("#list h2").focus();
  await user.tabTo("summary.line");
  await user.press("Enter");
  await user.sees("#list .caption", /^Paused/);
  await user.sees(".whole", /^line \d+$/);
  clearInterval(timer);
  writer.stdin.end();
  await once(writer, "exit");
  add("app", ["line last"]);
  await user.press("Escape");
  await eventually(user.entries, ["line last", ...range(199).map((i) => `line ${written - 1 - i}`)]);

  const setHidden = (value) => page.evaluate((hidden) => {
    Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, value);
  await setHidden(true);
  await eventually(children, 0);
  await setHidden(false);
  await eventually(user.entries, ["line last", ...range(99).map((i) => `line ${written - 1 - i}`)]);
  await user.click("Live");
  await user.sees("#list .caption", /newest first/);
  await eventually(children, 0);
  await user.click("Live");
  await user.sees("#list .caption", /^Following · 100/);
  await page.close();
  await eventually(children, 0);
}

try {
  await { incident, keyboard, hostileText, paging, repeatedHour, lastBar, laterLink, newlines, behindProxy, failures, load }[name]();
} finally {
  await browser.close();
  assert.deepEqual(User.faults, []);
}
