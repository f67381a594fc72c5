// Helpers for the DOM. Text goes in as text nodes only: what people write is never parsed as HTML.

export const find = (id) => document.getElementById(id);

/** element('p', {className: 'x', hidden: true}, 'text', child) */
export function element(name, properties = {}, ...children) {
  const result = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (key.includes('-') || key === 'role') result.setAttribute(key, value);
    else result[key] = value;
  }
  result.append(...children);
  return result;
}

/**
 * Sets properties, and attributes for keys with a hyphen. Null removes an attribute.
 * It skips those that already have their value, because writing an equal value can still cost a layout.
 */
export function patch(target, properties) {
  for (const [key, value] of Object.entries(properties)) {
    if (!key.includes('-')) {
      if (target[key] !== value) target[key] = value;
    } else if (value === null) target.removeAttribute(key);
    else if (target.getAttribute(key) !== `${value}`) target.setAttribute(key, value);
  }
}

const drawnFrom = new WeakMap();

/**
 * Returns whether `values` differ from those of the previous call for this element. Pass everything that the
 * element shows. In a long list, this is quicker than `patch`, which must read from the DOM.
 */
export function isOutdated(target, ...values) {
  const old = drawnFrom.get(target);
  drawnFrom.set(target, values);
  return old?.length !== values.length || values.some((value, index) => value !== old[index]);
}

/** Puts a text into the clipboard, as it is, and returns whether that worked. `navigator.clipboard` would need HTTPS. */
export function copy(text) {
  let isCopied = false;
  const put = (event) => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
    isCopied = true;
  };
  document.addEventListener('copy', put);
  document.execCommand('copy');
  if (!isCopied) copyWithSelection(text);
  document.removeEventListener('copy', put);
  return isCopied;
}

/** Before version 18.4, Safari copies only while something is selected. */
function copyWithSelection(text) {
  const focused = document.activeElement;
  const field = element('textarea', { readOnly: true, value: text });
  field.style.cssText = 'position: fixed; top: 0; opacity: 0; font-size: 16px'; // iOS zooms in on smaller text
  ([...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body).append(field); // outside a modal dialog, it would be inert
  field.focus({ preventScroll: true });
  field.setSelectionRange(0, text.length);
  document.execCommand('copy');
  focused?.focus({ preventScroll: true });
  field.remove();
}

/** By the second click, the next row's button or the opposite action may be under the pointer. Only pictures and playback speeds are paged through that fast. */
export function ignoreDoubleClicks() {
  addEventListener('click', (event) => {
    const { detail, target } = event;
    if (detail < 2 || !target.closest('button') || target.closest('dialog.large, .speed')) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }, true);
}

/** Browsers take blanks in a required field for an answer. A password may consist of them. */
export function refuseBlankFields() {
  addEventListener('invalid', ({ target }) => { // the browser's objection replaces the board's last one
    for (const each of (target.closest('dialog') ?? target.form).querySelectorAll('.error[role=alert]')) each.textContent = '';
  }, true);
  addEventListener('submit', (event) => {
    const blank = [...event.target.querySelectorAll('input:required:enabled:not([autocomplete*=password])')]
      .find(({ value }) => !value.trim());
    if (!blank) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    blank.value = '';
    blank.reportValidity();
  }, true);
}

// Drawings, on a square of 20 by 20
export const CLOSE = 'M5.5 5.5l9 9M14.5 5.5l-9 9';
export const FILE = 'M5 2.5h6.5L15 6v11.5H5zM11.5 2.5V6H15';
export const SAVE = 'M10 3v9M6 8.5l4 4 4-4M4 16.5h12';

export function icon(drawing) {
  const [svg, path] = ['svg', 'path'].map((name) => document.createElementNS('http://www.w3.org/2000/svg', name));
  svg.setAttribute('viewBox', '0 0 20 20');
  svg.setAttribute('aria-hidden', true);
  path.setAttribute('d', drawing);
  svg.append(path);
  return svg;
}

/** A row of a list in a dialog: a name, what there is to know of it, and buttons. */
export const row = (name, detail, ...controls) =>
  element('li', {}, element('span', {}, element('bdi', {}, name), element('small', { className: 'muted' }, detail)), ...controls);

/** Makes the children of `parent` correspond to `rows`. Elements whose `key` is still there stay, and keep the focus. */
export function arrange(parent, rows, create, update) {
  const old = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  const wanted = new Set(rows.map((row) => row.key));
  for (const [key, child] of old) if (!wanted.has(key)) child.remove();
  let next = parent.firstElementChild;
  for (const row of rows) {
    let child = old.get(row.key);
    if (!child) {
      child = create(row);
      child.dataset.key = row.key;
    }
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
    update?.(child, row);
  }
}
