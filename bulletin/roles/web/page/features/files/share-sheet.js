// @ts-check
// Opens attachments through the share sheet, in the app that an iPhone or iPad has installed.
// That app has no Back button, so a file that it shows by itself, such as a PDF, can't be left.
// Without HTTPS there is no share sheet, so the user takes the link to Safari.

import { Refused } from '../../api/ask.js';
import { copy } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';

const say = sentenceTable({
  loading: 'Downloading the file…',
  ready: 'The file is downloaded.',
  share: 'Open or save',
  failed: 'The file could not be downloaded. Check your connection, and try again.',
  needsSafari: 'On this board, the app can’t open files. Copy the link, and open it in Safari.',
});

/** @param {File} file */
const share = (file) => navigator.share({ files: [file] }).catch((error) => {
  if (error.name !== 'AbortError') throw error; // the user has closed the sheet
});

/** @type {(name: string, url: string) => void} */
function offerLink(name, url) {
  const send = () => {
    if (!copy(url)) throw new Refused({ description: sayCommon('notCopied') });
    toast(sayCommon('linkCopied'));
  };
  question({ title: name, help: say('needsSafari'), button: sayCommon('copyLink'), send });
}

/** @param {HTMLAnchorElement} link */
async function download({ href, pathname, download: savedName }) {
  const name = savedName || decodeURIComponent(pathname.slice(pathname.lastIndexOf('/') + 1));
  if (!navigator.share) return offerLink(name, href);
  toast(say('loading'));
  const content = await fetch(href).then((response) => (response.ok ? response.blob() : null)).catch(console.warn);
  if (!content) return question({ title: name, help: say('failed'), button: sayCommon('close') });
  const file = new File([content], name, { type: content.type });
  // Safari opens the sheet only soon after a tap, so a slow download needs another.
  const send = () => share(file).catch(({ message }) => Promise.reject(new Refused({ description: message })));
  await share(file).catch(() => question({ title: name, help: say('ready'), button: say('share'), send }));
}

export function openFilesInShareSheet() {
  addEventListener('click', (event) => {
    const link = /** @type {Element} */ (event.target).closest('a');
    if (event.defaultPrevented || !link?.href.startsWith(new URL('api/file/', location.href).href)) return;
    event.preventDefault();
    download(link);
  });
}
