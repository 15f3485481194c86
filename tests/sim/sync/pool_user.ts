// A user who reads and changes the pool directly, through the client library.

import { hasCode, isRefusal } from "../../../shared/base/errors.ts";
import { foldersAboveAll, isFolder } from "../../../shared/base/paths.ts";
import type { KnownFile } from "../../../web/client/file_info.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { bytesOf, type Ledger, poolFolder, textOf } from "./ledger.ts";
import type { Place } from "./user.ts";

export class PoolUser {
  readonly #texts = new Map<string, string>();
  #fileRenames = 0;

  constructor(readonly ledger: Ledger, readonly client: SkyringClient) {}

  /** Reports each text that this user can read, from now until the run ends. */
  async watch(onText: (text: string, name: string) => void): Promise<never> {
    const { files } = this.client;
    for (let cursor: string | undefined;;) {
      try {
        const page = await files.changes("", { cursor, waitMs: 50_000 });
        const changed = cursor === undefined
          ? await Array.fromAsync(files.list("", { copies: false }))
          : page.items.flatMap(({ file }) => file ?? []);
        for (const file of changed) onText(await this.#read(file) ?? "", file.name);
        cursor = page.cursor;
      } catch (error) {
        if (hasCode(error, "cursor_expired")) cursor = undefined;
        else if (this.#isOutage(error)) await this.ledger.world.root.sleep(200);
        else throw error;
      }
    }
  }

  /** The pool's files, as Place.contents() describes a disk. */
  async contents(): Promise<Map<string, string>> {
    return (await this.#look()).contents;
  }

  /** The deleted files and earlier versions that this user can list. */
  async history(): Promise<{ name: string; cid: string }[]> {
    const { files } = this.client;
    const live = await Array.fromAsync(files.list("", { copies: false }));
    const deleted = await Array.fromAsync(files.trash.list());
    const found = [];
    for (const { name } of [...live, ...deleted].filter(({ name }) => !isFolder(name))) {
      const { items, deleted = [] } = await files.versions(name);
      for (const { cid } of [...items, ...deleted]) found.push({ name, cid });
    }
    return found;
  }

  /**
   * Looks at the pool, and then makes the changes that `plan` asks for. Each is conditional on what
   * the user saw, and the first refusal cancels the rest.
   */
  async change(plan: (place: Place) => void): Promise<void> {
    const { ledger, client: { files } } = this;
    const condition = { unlessRenamed: (await files.changes(poolFolder)).cursor };
    const { cids, contents, isMoving } = await this.#look();
    // During a rename, the user cannot tell which folder is shared.
    if (isMoving) return;
    const steps: (() => Promise<unknown>)[] = [];
    const unwritten = new Set<string>();
    const ifUnchanged = (name: string) => {
      const cid = cids.get(name);
      return { ...condition, onlyIf: cid === undefined ? "absent" as const : { cid } };
    };
    const remove = (name: string, moved: string | false = false) =>
      files.delete(poolFolder + name, { ...condition, cid: cids.get(name) ?? "", moved });
    const rename = async ([from, to]: readonly [string, string]) => {
      const [formerly, name] = [poolFolder + from, poolFolder + to];
      if (isFolder(from)) {
        await files.move(formerly, name, { ...condition, confirm: true });
        condition.unlessRenamed = (await files.changes(poolFolder)).cursor;
      } else {
        // Current clients rename atomically, and older ones send two requests.
        const move = this.#fileRenames++ % 2 === 0;
        await files.link(name, cids.get(from) ?? "", { ...ifUnchanged(to), formerly, move });
        if (!move) await remove(from, name);
        ledger.count(move ? "atomic rename" : "rename in two requests");
        cids.set(to, cids.get(from) ?? "").delete(from);
      }
    };
    const renameAll: Place["rename"] = (...pairs) => {
      for (const [from, to] of pairs) {
        // A later write of the same plan must know which text it discards.
        if (!isFolder(from)) contents.set(to, contents.get(from) ?? "").delete(from);
        steps.push(() => rename([from, to]));
      }
    };
    plan({
      owner: "pool",
      contents: () => contents,
      write(name, text) {
        unwritten.add(text);
        steps.push(async () => {
          const options = { ...ifUnchanged(name), ...isFolder(name) && { mode: 0o40755 } };
          cids.set(name, (await files.put(poolFolder + name, bytesOf(text), options)).cid);
          unwritten.delete(text);
        });
      },
      remove(name) {
        const names = [...cids.keys()].filter((one) => one.startsWith(name));
        for (const one of isFolder(name) ? names : [name]) steps.push(() => remove(one));
      },
      rename: renameAll,
      recreate: renameAll,
      flush: () => {},
    });
    try {
      for (const step of steps) await step();
    } catch (error) {
      if (!isRefusal(error) && !hasCode(error, "conflict") && !this.#isOutage(error)) throw error;
      ledger.trace(`USER pool is refused: ${error}`);
      for (const text of unwritten.difference(ledger.stored)) ledger.wanted.delete(text);
    }
  }

  /** Empties a folder's trash. During an outage, some of it may remain. */
  async purge(folder = ""): Promise<void> {
    this.ledger.trace(`USER pool: purge ${poolFolder}${folder}`);
    try {
      await this.client.files.trash.empty(poolFolder + folder);
    } catch (error) {
      if (!hasCode(error, "conflict") && !this.#isOutage(error)) throw error;
      this.ledger.trace(`USER pool is refused: ${error}`);
    }
  }

  /** Grants or revokes a user's access to a folder. */
  async share(folder: string, grant: { user: string; access: "read" | "none" }): Promise<void> {
    const json = { folder: poolFolder + folder, ...grant };
    this.ledger.trace(`USER pool: share ${JSON.stringify(json)}`);
    await this.client.request("PUT", "/api/rights", { json });
  }

  #isOutage(error: unknown): boolean {
    return this.ledger.world.now < this.ledger.outageUntil && error.retriable === true;
  }

  async #look() {
    const files = await Array.fromAsync(this.client.files.list(poolFolder, { copies: false }));
    const [cids, contents] = [new Map<string, string>(), new Map<string, string>()];
    const anchors = files.filter(({ name }) => name.includes("anchor"));
    let isMoving = new Set(anchors.map(({ id }) => id)).size < anchors.length;
    for (const file of files) {
      const [name, text] = [file.name.slice(poolFolder.length), await this.#read(file)];
      isMoving ||= text === undefined;
      cids.set(name, file.cid);
      contents.set(name, text ?? "");
    }
    for (const name of foldersAboveAll([...cids.keys()])) contents.set(name, "");
    return { cids, contents, isMoving };
  }

  /** @returns undefined if the file has changed since it was listed */
  async #read({ name, cid, size }: KnownFile): Promise<string | undefined> {
    if (size === 0) return "";
    try {
      const file = this.#texts.has(cid) ? undefined : await this.client.files.get(name);
      if (file !== undefined) this.#texts.set(file.cid, textOf(await file.bytes()));
    } catch (error) {
      if (!hasCode(error, "not_found", "forbidden")) throw error;
    }
    return this.#texts.get(cid);
  }
}
