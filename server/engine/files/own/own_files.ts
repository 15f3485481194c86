// The files below `.skyring/`. Every caller's services include them, without a permission check, so
// each method refuses any other name. There is deliberately no way to open content by CID alone.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { isOwnName, ownFolder } from "../../../../shared/names/own_names.ts";
import type { KnownFile, OpenFile } from "../read_results.ts";
import type { Pool } from "../pool.ts";

/** All methods throw as those of Pool, and `forbidden` for a name outside `.skyring/`. */
export interface OwnFiles
  extends Pick<Pool, "push" | "open" | "peek" | "entries" | "setHeaders" | "remove"> {
  /**
   * Opens the content of a listed file. This needs no quorum if the local catalog has the file.
   * @throws {SkyringError} not_found if the name no longer has that content
   */
  openContent(file: Pick<KnownFile, "name" | "cid">, signal?: AbortSignal): Promise<OpenFile>;
}

/** Restricts a pool that reaches every name to `.skyring/`. */
export function ownFilesOf(pool: Pool): OwnFiles {
  return {
    async push(body, options) {
      requireOwn(options.name);
      return await pool.push(body, options);
    },
    async entries(query) {
      requireOwn(query.prefix);
      return await pool.entries(query);
    },
    open: async (name, options) => await pool.open(requireOwn(name), options),
    peek: async (name) => await pool.peek(requireOwn(name)),
    setHeaders: async (name, ...change) => await pool.setHeaders(requireOwn(name), ...change),
    remove: async (name, options) => await pool.remove(requireOwn(name), options),
    async openContent({ name, cid }, signal) {
      const known = await pool.peek(requireOwn(name));
      if (known?.cid !== cid && (await pool.open(name)).info.cid !== cid) {
        throw new SkyringError("not_found", `Cannot open ${name}: its content has been replaced`);
      }
      return await pool.openCid(cid, signal);
    },
  };
}

function requireOwn(name: string): string {
  if (isOwnName(name)) return name;
  const text = `Cannot use ${name} as an internal record: it is outside ${ownFolder}`;
  throw new SkyringError("forbidden", text, { data: { name } });
}
