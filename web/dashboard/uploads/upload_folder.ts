// Makes dashboard uploads follow their destination folder when it is renamed. Otherwise, after `a/`
// is renamed to `b/`, the remaining uploads would recreate `a/`.

import type { TrackedFolder } from "../../../shared/jobs/folders/tracked_folder.ts";

/**
 * The timeout for looking up the destination folder's current name. If the lookup times out,
 * uploads use the last known name.
 */
const lookupMsMax = 10_000;

/** The destination of files that were dropped together. */
export class UploadFolder {
  #known: TrackedFolder;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #first: Promise<void> | undefined;

  /** @param folder the path of the destination folder, or "" for the top level */
  constructor(folder: string) {
    this.#known = { folder: folder && folder.replace(/\/?$/, "/") };
  }

  /** The folder's last known name, with a trailing slash. */
  get name(): string {
    return this.#known.folder;
  }

  /** The full name of a path within the folder, even if the page shows its former name. */
  async nameOf(path: string): Promise<string> {
    await (this.#first ??= this.#refresh());
    return (this.name + path).normalize("NFC");
  }

  /**
   * Uploads a file to a path within the folder. If the folder is renamed during the transfer, the
   * file is then moved into the renamed folder.
   * @returns the result of `send`, with the file's final name
   */
  async upload<Result extends { readonly status: number }>(
    path: string,
    send: (name: string) => Promise<Result>,
  ): Promise<Result & { readonly name: string }> {
    const from = await this.nameOf(path);
    const result = await send(from);
    if (result.status !== 0) await this.#refresh();
    const to = (this.name + path).normalize("NFC");
    if (to === from) return { ...result, name: from };
    // The folder was renamed, and the user's permission moved with it. If the upload to the old
    // path was therefore refused, retry at the new path.
    if (result.status === 403) return await this.upload(path, send);
    const isStored = result.status === 200 || result.status === 201;
    return { ...result, name: isStored && await moveFile({ from, to }) ? to : from };
  }

  /**
   * Fetches the destination folder's current name. If a lookup is already running, queues one more
   * lookup, which is shared by all callers that arrive in the meantime.
   */
  #refresh(): Promise<void> {
    return this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.#running = this.#lookUp();
    });
  }

  async #lookUp(): Promise<void> {
    const { folder, since = "" } = this.#known;
    if (folder === "") return;
    const query = new URLSearchParams({ folder, since: String(since) });
    const signal = AbortSignal.timeout(lookupMsMax);
    this.#known = await fetch(`/ui/files/location?${query}`, { signal })
      .then((response) => response.ok ? response.json() : this.#known).catch(() => this.#known);
  }
}

/** Moves a file. @returns false if the move failed, for example because the new name is taken */
function moveFile(pair: Readonly<Record<"from" | "to", string>>): Promise<boolean> {
  const headers = { "content-type": "application/json" };
  return fetch("/api/moves", { method: "POST", headers, body: JSON.stringify(pair) })
    // Treat a 404 as success: the folder rename has already moved the file.
    .then(({ ok, status }) => ok || status === 404, () => false);
}
