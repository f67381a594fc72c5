// @ts-check
// A key-value table in IndexedDB, for what is too large for storage.js. It may be blocked or full.

import { isShared } from './shared-computer.js';

const NAME = `bulletin ${new URL('.', location.href).pathname}`;
const TABLE = 'values';
const OPEN_TIMEOUT_MS = 10_000; // a suspended tab can block a deletion, and all that waits behind it

/** @type {Promise<IDBDatabase> | undefined} */
let connection;
let isClosed = false;

/** @returns {Promise<IDBDatabase>} */
const connect = () => new Promise((resolve, reject) => {
  const request = indexedDB.open(NAME);
  request.onupgradeneeded = () => request.result.createObjectStore(TABLE);
  request.onsuccess = () => {
    request.result.onversionchange = () => request.result.close(); // or it would block `wipe`
    resolve(request.result);
  };
  request.onerror = () => reject(request.error);
  setTimeout(reject, OPEN_TIMEOUT_MS, new DOMException('The database does not open.', 'TimeoutError'));
});

/**
 * Runs one transaction. Returns its request once it is committed, or null if the browser refuses.
 * @param {IDBTransactionMode} mode
 * @param {(table: IDBObjectStore) => IDBRequest} operation
 * @returns {Promise<IDBRequest | null>}
 */
async function transact(mode, operation) {
  if (isClosed) return null;
  // Safari drops the connection of a page in the background, such as while the user takes a photo.
  for (let attempts = 2; attempts; attempts -= 1) {
    try {
      const transaction = (await (connection ??= connect())).transaction(TABLE, mode);
      const request = operation(transaction.objectStore(TABLE));
      transaction.commit?.(); // the page may be about to close
      return await new Promise((resolve, reject) => {
        // After `commit`, WebKit completes a transaction whose request fails, as for a file in a private tab.
        transaction.oncomplete = () => (request.error ? reject(request.error) : resolve(request));
        transaction.onabort = () => reject(transaction.error);
      });
    } catch (error) {
      connection = undefined;
      console.warn('IndexedDB is not available', error);
    }
  }
  return null;
}

export const database = {
  /** @type {(key: string) => Promise<any>} */
  get: async (key) => (await transact('readonly', (table) => table.get(key)))?.result,
  /** @type {() => Promise<string[]>} */
  keys: async () => (await transact('readonly', (table) => table.getAllKeys()))?.result ?? [],
  /** @type {(key: string, value: unknown) => Promise<boolean>} Returns whether the value is stored. */
  set: async (key, value) =>
    !isShared() && Boolean(await transact('readwrite', (table) => table.put(value, key))),
  /** @type {(key: string) => Promise<unknown>} */
  remove: (key) => transact('readwrite', (table) => table.delete(key)),
  /** @type {() => Promise<unknown>} */
  clear: () => transact('readwrite', (table) => table.clear()),
  /** Removes everything, and ignores later writes of this page. */
  async wipe() {
    const clearing = database.clear();
    isClosed = true;
    // Chromium keeps cleared values in its files until the database is deleted.
    if (await clearing) indexedDB.deleteDatabase(NAME);
  },
};
