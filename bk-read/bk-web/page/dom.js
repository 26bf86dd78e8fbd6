// dom.js - builds elements. Strings always become text nodes, never markup.

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string>} attributes
 * @param {(Node | string)[]} children
 */
export function element(tag, attributes = {}, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

/**
 * @param {Node | string} label
 * @param {() => unknown} action
 * @param {Record<string, string>} attributes
 */
export function button(label, action, attributes = {}) {
  const node = element("button", { type: "button", ...attributes }, label);
  node.addEventListener("click", action);
  return node;
}

/**
 * Returns an element that index.html must contain.
 * @template {Element} T
 * @param {string} selector
 * @param {new () => T} type
 */
export function required(selector, type) {
  const node = document.querySelector(selector);
  if (!(node instanceof type)) throw new Error(`the page lacks ${selector}`);
  return node;
}

/**
 * Copies the text, and confirms that on the button that asked for it.
 * @param {HTMLElement} source
 * @param {string} text
 */
export async function copy(source, text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // Browsers offer no clipboard to a page without TLS on another host.
    prompt("Copy this text:", text);
    return;
  }
  const label = (source.dataset.label ??= source.textContent);
  source.textContent = "Copied";
  setTimeout(() => (source.textContent = label), 1500);
}
