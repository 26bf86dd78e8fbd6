// Starts Chromium, and provides the steps that the cases of browser.mjs share.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const { chromium } = createRequire(new URL("../../../build/node/", import.meta.url))("playwright-core");
const TIMEOUT_MS = 60_000;

export const shell = (command) => execFileSync("bash", ["-c", command], { encoding: "utf8", maxBuffer: 1 << 28 });

/** Stores strings or buffers as entries. */
export function add(log, entries, ...options) {
  const input = Buffer.concat(entries.flatMap((entry) => [Buffer.from(entry), Buffer.of(0)]));
  execFileSync("bk-add", ["-q", "-0", ...options, log], { input });
}

/** Waits until the function returns this value, or a string that matches this expression. */
export async function eventually(get, wanted) {
  for (const deadline = Date.now() + TIMEOUT_MS; ; await sleep(50)) {
    const got = await get();
    try {
      return wanted instanceof RegExp ? assert.match(got, wanted) : assert.deepEqual(got, wanted);
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

export function launch() {
  // The filling of fresh memory is meant for our own programs, and slows the browser down.
  const env = { ...process.env, GLIBC_TUNABLES: "", MALLOC_PERTURB_: "0" };
  // Under load, Chromium may end the animation of a scrolling key before anything has moved.
  const args = ["--disable-gpu", "--disable-quic", "--disable-smooth-scrolling"];
  return chromium.launch({ executablePath: shell("command -v chromium").trim(), env, args });
}

export class User {
  /** Exceptions, dialogs, violations of the security policy, and requests to other servers. */
  static faults = [];

  /** Opens the address in a new profile, whose zone differs from the server's. */
  static async arrive(browser, address, settings = {}) {
    const context = await browser.newContext({
      timezoneId: "America/Los_Angeles",
      permissions: ["clipboard-read", "clipboard-write"],
      reducedMotion: "reduce",
      ...settings,
    });
    context.setDefaultTimeout(TIMEOUT_MS);
    context.on("weberror", (error) => User.faults.push(error.error().stack));
    context.on("dialog", (dialog) => User.faults.push(`dialog: ${dialog.message()}`) && dialog.dismiss());
    context.on("console", (message) => /Security Policy/.test(message.text()) && User.faults.push(message.text()));
    context.on("request", (request) => request.url().startsWith(new URL(address).origin) || User.faults.push(request.url()));
    return User.#open(context, address);
  }

  static async #open(context, address) {
    const user = new User();
    user.page = await context.newPage();
    await user.page.goto(address);
    return user;
  }

  newTab = (address) => User.#open(this.page.context(), address);
  button = (name) => this.page.getByRole("button", { name, exact: true });
  click = (name) => this.button(name).click();
  texts = (selector) => this.page.locator(selector).allTextContents();
  text = async (selector) => (await this.texts(selector)).join("\n");
  sees = (selector, wanted) => eventually(() => (Array.isArray(wanted) ? this.texts(selector) : this.text(selector)), wanted);
  entries = () => this.texts("summary .text");
  openEntry = (index) => this.page.locator("summary.line").nth(index).click();
  clipboard = () => this.page.evaluate(() => navigator.clipboard.readText());
  /** Runs a card's command in a shell. */
  repeat = async (card, options = "") => shell(`${await this.text(`${card} .command code`)} ${options}`);

  async type(label, text) {
    await this.page.getByLabel(label, { exact: true }).fill(text);
    await this.page.keyboard.press("Enter");
  }

  async press(...keys) {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  async tabTo(selector, key = "Tab") {
    for (let i = 0; i < 60; i++) {
      if (await this.page.evaluate((wanted) => document.activeElement.matches(wanted), selector)) return;
      await this.press(key);
    }
    assert.fail(`${key} does not reach ${selector}`);
  }

  /** Drags between two fractions of the chart's width. */
  async drag(from, to) {
    const { x, y, width, height } = await this.page.locator("#chart .area").boundingBox();
    await this.page.mouse.move(x + from * width, y + height / 2);
    await this.page.mouse.down();
    await this.page.mouse.move(x + to * width, y + height / 2);
    await this.page.mouse.up();
  }
}
