// Access to the browser's storage, which a user can block and which can be full.

/** The flag of a browser that keeps offline files, and the name of their database. */
export const offlineName = "skyring-offline";
/** The offline selection that was brought from the HTTP origin. */
export const movedName = "skyring-offline-moved";
/** The database of video frames, and the entry in localStorage that says whose it is. */
export const framesName = "skyring-frames";

/** Runs `use`. @returns undefined if the storage refuses */
export function stored<Result>(use: () => Result): Result | undefined {
  try {
    return use();
  } catch {
    return undefined;
  }
}

/** Deletes the kept frames of videos. @throws if the storage is blocked */
export function removeFrames(): void {
  indexedDB.deleteDatabase(framesName);
  localStorage.removeItem(framesName);
}

/** A value that no other tab or page has. Unlike randomUUID(), it works over plain HTTP. */
export function randomId(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

/** A short hash, for recognising a text without storing it. Source: FNV-1a */
export function fingerprint(text: string): string {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return (hash >>> 0).toString(36);
}
