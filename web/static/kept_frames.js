// Keeps the frames of video tiles (photos.js) in IndexedDB, since drawing one downloads megabytes.
//
// Frames belong to one login. They are deleted here at a logout, when a request gets 401, and when
// a page belongs to another login; also by offline_logout.js and https_switch.js. An encrypted
// video has no frame, because the grid never decrypts.

(() => {
  /** The name of the database, and of the entry in localStorage that says whose it is. */
  const name = "skyring-frames";
  const framesMax = 500;
  /** A usual frame has a third of this. */
  const frameCharactersMax = 100_000;
  const login = document.body.dataset["loginMark"];
  if (login === undefined) return;

  /**
   * Runs `use` in a transaction, and resolves with the result of the request that it returns.
   * @param {(frames: IDBObjectStore) => IDBRequest} use
   */
  async function withFrames(use) {
    if (!isCurrent()) return undefined;
    /** @type {IDBDatabase} */
    const database = await new Promise((resolve, reject) => {
      const opening = indexedDB.open(name);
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

  function isCurrent() {
    return localStorage.getItem(name) === login;
  }

  /** @param {string} cid @returns {Promise<string | undefined>} */
  async function read(cid) {
    const kept = await withFrames((frames) => {
      const reading = frames.get(cid);
      reading.onsuccess = () =>
        reading.result && frames.put({ ...reading.result, usedAt: Date.now() }, cid);
      return reading;
    });
    return kept?.src;
  }

  /** Evicts the least recently used frame if necessary. @param {string} cid @param {string} src */
  function store(cid, src) {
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
   * @param {string} cid @param {() => Promise<string | undefined>} draw
   */
  async function keptFrame(cid, draw) {
    const kept = await read(cid).catch(() => undefined);
    if (kept !== undefined) return kept;
    const src = await draw();
    if (src && src.length <= frameCharactersMax) await store(cid, src).catch(() => undefined);
    return src;
  }

  function removeAll() {
    indexedDB.deleteDatabase(name);
    localStorage.removeItem(name);
  }

  try {
    if (!isCurrent()) removeAll();
    localStorage.setItem(name, login);
  } catch {
    return; // The browser blocks storage for this site.
  }
  document.addEventListener("submit", ({ target }) => {
    if (target instanceof Element && target.matches("[action='/logout']")) removeAll();
  });
  document.addEventListener("htmx:before:response", (event) => {
    const { status } = /** @type {CustomEvent} */ (event).detail?.ctx?.response ?? {};
    // A page of an earlier login must not delete the frames of the current one.
    if (status === 401 && isCurrent()) removeAll();
  });
  Reflect.set(globalThis, "skyringKeptFrame", keptFrame);
})();
