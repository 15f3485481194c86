// Keeps the frames of video tiles (grid.ts) in IndexedDB, since drawing one downloads megabytes.
//
// Frames belong to one login. They are deleted here at a logout, when a request gets 401, and when
// a page belongs to another login; also by login.ts and https_switch.ts. An encrypted
// video has no frame, because the grid never decrypts.

import { onEachPage, onLogout } from "../page/events.ts";
import { onHtmx } from "../page/htmx.ts";
import { framesName, removeFrames, stored } from "../page/storage.ts";

const framesMax = 500;
/** A usual frame has a third of this. */
const frameCharactersMax = 100_000;
/** Deletes the frames of another login, and this one's when it ends. */
export function startKeptFrames(): void {
  onEachPage(() =>
    stored(() => {
      if (!isCurrent()) removeFrames();
      localStorage.setItem(framesName, document.body.dataset["loginMark"] ?? "");
    })
  );
  onLogout(() => stored(removeFrames));
  // A page of an earlier login must not delete the frames of the current one.
  onHtmx("before:response", ({ response }) => {
    if (response?.status === 401) stored(() => isCurrent() && removeFrames());
  });
}

/** Runs `use` in a transaction, and resolves with the result of the request that it returns. */
async function withFrames<Result>(
  use: (frames: IDBObjectStore) => IDBRequest<Result>,
): Promise<Result | undefined> {
  if (!isCurrent()) return undefined;
  const database: IDBDatabase = await new Promise((resolve, reject) => {
    const opening = indexedDB.open(framesName);
    opening.onupgradeneeded = () =>
      opening.result.createObjectStore("frames").createIndex("usedAt", "usedAt");
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error);
  });
  try {
    // The login may have ended meanwhile, also in another tab.
    if (!isCurrent()) return undefined;
    const transaction = database.transaction("frames", "readwrite");
    const request = use(transaction.objectStore("frames"));
    return await new Promise((resolve, reject) => {
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(transaction.error);
    });
  } finally {
    // An open connection would delay the database's deletion.
    database.close();
  }
}

function isCurrent(): boolean {
  return localStorage.getItem(framesName) === document.body.dataset["loginMark"];
}

async function read(cid: string): Promise<string | undefined> {
  const kept = await withFrames((frames) => {
    const reading = frames.get(cid);
    reading.onsuccess = () =>
      reading.result && frames.put({ ...reading.result, usedAt: Date.now() }, cid);
    return reading;
  });
  return kept?.src;
}

/** Evicts the least recently used frame if necessary. */
function store(cid: string, src: string): Promise<unknown> {
  return withFrames((frames) => {
    const listing = frames.index("usedAt").getAllKeys();
    listing.onsuccess = () => {
      for (const key of listing.result.slice(0, 1 - framesMax)) frames.delete(key);
      frames.put({ src, usedAt: Date.now() }, cid);
    };
    return listing;
  });
}

/**
 * Resolves with the kept frame of a video, or else draws and keeps one. If the browser's storage
 * is blocked or full, it only draws.
 */
export async function keptFrame(
  cid: string,
  draw: () => Promise<string | undefined>,
): Promise<string | undefined> {
  const kept = await read(cid).catch(() => undefined);
  if (kept !== undefined) return kept;
  const src = await draw();
  if (src && src.length <= frameCharactersMax) await store(cid, src).catch(() => undefined);
  return src;
}
