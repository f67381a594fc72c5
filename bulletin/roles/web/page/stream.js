// The board's events, for all tabs of a person through one connection: browsers allow six connections to a site.
//
// Every new tab opens a stream. The tab with the youngest stream shares what comes with the others, and they close theirs.
// (Web Locks would choose a tab, too, but browsers have them only with HTTPS.) After each `heads` every tab compares the
// numbers with what it has, so changing from one stream to another loses nothing.

import { tabs as connect } from './storage.js';

const KINDS = ['heads', 'post', 'changed', 'fetch', 'channel', 'settings', 'person', 'board', 'present', 'alive'];
const SILENCE = 25000; // the board sends `alive` every 10 s

/** Calls receive(kind, data) for each event, and receive('lost') when the connection is gone. */
export function follow(user, receive) {
  const tabs = connect(user);
  let source = null;
  let born = 0; // when this tab's stream began to deliver
  let heard = Date.now();

  const share = (kind, data) => {
    tabs.postMessage({ born, kind, data });
    receive(kind, data);
  };
  const close = () => {
    source?.close();
    source = null;
    born = 0;
  };
  const open = () => {
    close();
    heard = Date.now();
    const mine = new EventSource(`api/events?user=${encodeURIComponent(user)}`);
    source = mine;
    for (const kind of KINDS) {
      mine.addEventListener(kind, (event) => {
        heard = Date.now();
        if (kind === 'heads') born = Date.now() + Math.random();
        share(kind, JSON.parse(event.data));
      });
    }
    mine.onerror = () => {
      if (source !== mine) return;
      share('lost');
      // The browser itself tries again, but not after an HTTP error.
      if (mine.readyState === EventSource.CLOSED) setTimeout(() => source === mine && open(), 1000 + 2000 * Math.random());
    };
  };
  const check = () => {
    // Hidden tabs wait longer: their timers run rarely, and a visible tab should take over first.
    if (Date.now() - heard < (source || !document.hidden ? SILENCE : 4 * SILENCE)) return;
    receive('lost');
    open();
  };

  tabs.onmessage = ({ data: message }) => {
    heard = Date.now();
    if (message.kind === 'left') {
      const left = heard;
      const takeOver = () => heard === left && !source && open();
      setTimeout(takeOver, document.hidden ? 500 + 2000 * Math.random() : 0);
      return;
    }
    if (born && message.born > born) close();
    receive(message.kind, message.data);
  };
  setInterval(check, 5000);
  document.addEventListener('visibilitychange', check);
  addEventListener('online', () => source && open());
  addEventListener('pagehide', () => {
    if (source) tabs.postMessage({ born, kind: 'left' });
    close();
  });
  addEventListener('pageshow', (event) => event.persisted && open());
  open();
}
