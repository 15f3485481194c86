// The model of file identity: an ID, and a link that follows the file, stay with the file through
// renames and saves on a synced computer, and never reach another file.

import { isFolder } from "../../../shared/base/paths.ts";
import { poolFolder, textOf } from "./ledger.ts";
import type { Office } from "./office.ts";
import type { Place } from "./user.ts";

interface Tracked {
  /** Where the user has put the file. */
  name: string;
  readonly id: string | undefined;
  readonly linkUrl: string | undefined;
}

const linksMax = 8;

/** Follows one user's files. That user must not delete any, and nobody else may change them. */
export class FileIds {
  /** The user must make all changes through this. */
  readonly place: Place;
  readonly #files: Tracked[] = [];

  constructor(readonly office: Office, place: Place) {
    const tracking = (method: "rename" | "recreate"): Place["rename"] => (...pairs) => {
      for (const [from, to] of pairs) this.#move(from, to);
      place[method](...pairs);
    };
    this.place = { ...place, rename: tracking("rename"), recreate: tracking("recreate") };
  }

  /** Compares the pool with the model, and starts to follow new files. Call it after a sync. */
  async check(): Promise<void> {
    const { ledger, colleague: { client } } = this.office;
    const listed = await Array.fromAsync(client.files.list(poolFolder, { copies: false }));
    const ids = new Map(listed.map(({ name, id }) => [name.slice(poolFolder.length), id]));
    const contents = this.place.contents();
    for (const { name, id, linkUrl } of this.#files) {
      const holders = [...ids.keys()].filter((one) => ids.get(one) === id).join();
      ledger.check("identity", holders === name, `the ID of ${name} is on [${holders}]`);
      if (linkUrl === undefined) continue;
      ledger.count("link check");
      const text = textOf(await (await fetch(linkUrl)).bytes());
      ledger.check("identity", text === contents.get(name), `the link to ${name} gives ${text}`);
    }
    for (const [name, id] of ids) {
      if (/\/$|anchor|^\.|~$/.test(name) || this.#files.some((one) => one.name === name)) continue;
      const isLinked = this.#files.length < linksMax;
      const link = isLinked ? await client.links.followFile(poolFolder + name) : undefined;
      this.#files.push({ name, id, linkUrl: link && new URL(link.address).href });
    }
  }

  #move(from: string, to: string): void {
    const isBackup = to === `${from}~`;
    for (const file of isBackup ? [] : this.#files) {
      const isMoved = isFolder(from) ? file.name.startsWith(from) : file.name === from;
      if (isMoved) file.name = to + file.name.slice(from.length);
    }
  }
}
