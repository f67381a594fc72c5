// @ts-check
// The one step through which pasted or dropped text enters any field of the page.

import { replaceRange } from '../../basics/editing.js';
import { markRefused, repair } from '../../model/pasting/repair.js';
import { TITLE_LENGTH_MAX, splitTitle } from '../../model/questions.js';
import { endsInCode } from '../composer/suggestions.js';
import { fromHtml } from './html.js';
import { warn } from './note.js';

/** @import { Field } from '../../basics/editing.js' */
/** @import { Pasted } from './html.js' */
/** @typedef {{raw: string, html?: string}} Clip */

/** No longer text fits in a post, and its HTML could take seconds to convert. */
const CONVERTED_LENGTH_MAX = 64 * 1024;

/**
 * Credentials must stay exactly as they are.
 * @param {EventTarget | null} target
 * @returns {target is Field}
 */
const takesText = (target) =>
  (target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement)
  && ['text', 'search', 'textarea'].includes(target.type)
  && !target.matches('[readonly], [autocomplete$=password], [autocomplete=username]');

/** @type {(data: DataTransfer | null) => Clip} */
const clipOf = (data) =>
  ({ raw: data?.getData('text/plain').replace(/\r\n?/g, '\n') ?? '', html: data?.getData('text/html') });

/** @type {(field: Field) => [start: number, end: number]} */
const selectionOf = (field) => [field.selectionStart ?? 0, field.selectionEnd ?? 0];

/** @type {(field: Field, text: string) => string} */
const fitted = (field, text) =>
  (field instanceof HTMLInputElement ? text.replace(/\n$/, '').replaceAll('\n', ' ') : text);

/** @type {(field: Field, clip: Clip) => Pasted} */
function read(field, { raw, html }) {
  const before = field.value.slice(0, selectionOf(field)[0]);
  if (!html || raw.length > CONVERTED_LENGTH_MAX || endsInCode(before)) return { text: repair(raw, before) };
  const { text, conversion, lacksSource, isCode } = fromHtml(html, raw, field.matches('#text, #ask-title'));
  if (isCode) return { text: markRefused(raw) };
  const finished = (/** @type {string} */ version) => {
    const needsOwnLine = version !== raw && /^(?:\| |```)/.test(version) && /[^\n]$/.test(before);
    return (needsOwnLine ? '\n' : '') + repair(version);
  };
  return { text: finished(text), conversion: conversion && finished(conversion), lacksSource };
}

/**
 * Tells the field's owner what has arrived before the cursor, with a `pasted` event.
 * @type {(field: Field, text: string, plain: string) => void}
 */
const announce = (field, text, plain) => {
  field.dispatchEvent(new CustomEvent('pasted', { detail: { text, plain } }));
};

/** @type {(field: Field, text: string, plain: string) => void} The plain text goes in first, for Undo. */
function insert(field, text, plain) {
  const [start] = selectionOf(field);
  for (const version of new Set([plain, text])) {
    replaceRange(field, fitted(field, version), start, selectionOf(field)[1]);
  }
  field.dispatchEvent(new InputEvent('input', { inputType: 'insertFromPaste', bubbles: true }));
  announce(field, text, plain);
}

const detailsField = () => /** @type {Field} */ (document.getElementById('text'));

/**
 * Spreads a whole question over its title and its details. The title alone would join its lines.
 * @type {(field: Field, text: string, plain: string) => void}
 */
function insertQuestion(field, text, plain) {
  const [start, end] = selectionOf(field);
  const [title, rest] = end - start < field.value.length ? ['', text] : splitTitle(text);
  const plainTitle = title && plain.split('\n', 1)[0];
  insert(field, title, plainTitle); // this also unfolds the form
  const details = detailsField();
  details.focus();
  insert(details, rest, plain.slice(plainTitle.length).replace(/^\n+/, ''));
  if (!field.value) field.focus();
}

/** @type {(field: Field, text: string) => boolean} */
const overflowsTitle = (field, text) =>
  field.id === 'ask-title' && (text.trimEnd().includes('\n') || text.trimEnd().length > TITLE_LENGTH_MAX);

/** @type {(field: Field, text: string, plain: string) => void} */
function place(field, text, plain) {
  if (overflowsTitle(field, text)) insertQuestion(field, text.trimEnd(), plain.trimEnd());
  else insert(field, text, plain);
}

/** @param {Field} field Returns a function that restores its present text and selection. */
function checkpoint(field) {
  const [value, selection] = [field.value, selectionOf(field)];
  return () => {
    field.focus();
    if (field.value !== value) replaceRange(field, value, 0, field.value.length);
    field.setSelectionRange(...selection);
    field.dispatchEvent(new Event('input', { bubbles: true }));
  };
}

/** @type {(field: Field, clip: Clip) => boolean} Replaces the selection, unless the raw text is fine. */
function paste(field, clip) {
  const { text, conversion, lacksSource } = read(field, clip);
  if (text === clip.raw && !conversion && !lacksSource && !overflowsTitle(field, text)) return false;
  const plain = markRefused(clip.raw);
  const checkpoints = (field.id === 'ask-title' ? [detailsField(), field] : [field]).map(checkpoint);
  place(field, text, plain);
  if (conversion) {
    warn(field, 'differs', () => {
      for (const restore of checkpoints) restore();
      place(field, conversion, plain);
      if (lacksSource) warn(field, 'drawn');
    });
  } else if (lacksSource) warn(field, 'drawn');
  return true;
}

export function startPasting() {
  /** @type {Clip} What the browser is about to insert by itself. */
  let arriving = { raw: '' };
  document.addEventListener('paste', (event) => {
    arriving = clipOf(event.clipboardData);
    if (event.defaultPrevented || !takesText(event.target) || !arriving.raw) return;
    if (paste(event.target, arriving)) event.preventDefault();
  });
  // A phone's keyboard types the clipboard's text, without a paste event.
  document.addEventListener('beforeinput', (event) => {
    const { target, inputType, data } = event;
    if (inputType !== 'insertText' || !event.cancelable || !data?.[1] || !takesText(target)) return;
    if (paste(target, { raw: data })) event.preventDefault();
  });
  document.addEventListener('drop', (event) => (arriving = clipOf(event.dataTransfer)));
  document.addEventListener('input', (event) => {
    const { target, inputType, isTrusted } = /** @type {InputEvent} */ (event);
    if (!isTrusted || !takesText(target) || !arriving.raw) return;
    if (inputType === 'insertFromPaste') announce(target, arriving.raw, arriving.raw);
    if (inputType !== 'insertFromDrop') return;
    // Only the browser knows where a drop lands. Chromium selects the text, and Firefox goes to its end.
    const [start, end] = selectionOf(target);
    const dropped = start < end ? target.value.slice(start, end) : fitted(target, arriving.raw);
    if (!target.value.endsWith(dropped, end)) return;
    target.setSelectionRange(end - dropped.length, end);
    if (!paste(target, arriving)) target.setSelectionRange(start, end);
  });
}
