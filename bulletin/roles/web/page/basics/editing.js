// @ts-check
// Changes a field's text as typing would, so that Undo takes the change back.

/** @typedef {HTMLInputElement | HTMLTextAreaElement} Field */

/**
 * Replaces a range, and puts the cursor after it. It sends no `input` event; the caller reports the change.
 * @param {Field} field
 * @param {string} text
 * @param {number} start
 * @param {number} end
 */
export function replaceRange(field, text, start, end) {
  const { value } = field;
  const expected = value.slice(0, start) + text + value.slice(end);
  const silence = (/** @type {Event} */ event) => event.stopImmediatePropagation();
  if (document.activeElement === field) {
    // Chromium's Redo can lose text if the replaced lines reach the field's end, so a shared ending stays.
    const [ending = ''] = text.slice(1).slice(-100).match(/\n+$|[ -ÿ]$/) ?? [];
    const kept = value.slice(start, end).endsWith(ending) ? ending.length : 0;
    const head = text.slice(0, text.length - kept);
    field.setSelectionRange(start, end - kept);
    for (const type of ['beforeinput', 'input']) addEventListener(type, silence, true);
    // Only execCommand keeps the undo history. Chromium's insertText lays the field out again for each line.
    const escaped = head.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
    if (!document.execCommand('insertHTML', false, escaped)) document.execCommand('insertText', false, head);
    for (const type of ['beforeinput', 'input']) removeEventListener(type, silence, true);
  }
  if (field.value !== expected) field.value = expected;
  field.setSelectionRange(start + text.length, start + text.length);
}
