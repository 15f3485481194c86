// Finds content that needs no transfer, because this computer has synced it under another name.

import { join } from "node:path";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { infoAt, type LocalEntry } from "../transfer/local/local_entry.ts";
import { type Hashes, hashOf } from "../transfer/same_content.ts";
import { isEvicted } from "./evicted_files.ts";
import { pathOfRow } from "./local_scanner.ts";
import type { StateDatabase } from "./state_database.ts";
import type { Survey } from "./sync_survey.ts";
import type { SyncContext } from "./sync_context.ts";

/** A temporary folder of hard links, which keep replaced or deleted files available for reuse. */
const linkFolderName = ".skyring-reuse";

/** Finds local files whose blocks can be verified and reused instead of being downloaded. */
export class DownloadSources implements Disposable {
  readonly #paths = new Map<string, string>();
  readonly #linkFolder: string;

  constructor(
    steps: readonly Step[],
    { root, database, survey, isNested }: {
      root: string;
      database: StateDatabase;
      survey: Survey;
      isNested: boolean;
    },
  ) {
    this.#linkFolder = join(root, linkFolderName, isNested ? "nested" : "");
    this[Symbol.dispose]();
    const changed = new Set(steps.map(({ name, from = name }) => from));
    for (const { deed, name } of steps) {
      const file = deed === "pull" || deed === "keep both" ? survey.there.get(name) : undefined;
      if (file === undefined || kindOf(file) !== "file" || file.size === 0) continue;
      const exists = "name != ? AND EXISTS (SELECT 1 FROM local WHERE name = synced.name) LIMIT 1";
      const [source] = [
        ...database.synced.names(`size = ? AND cid = ? AND ${exists}`, file.size, file.cid, name),
        // Fall back to an earlier version of the same file, which usually shares most blocks.
        ...database.synced.names(`id = ? AND ${exists}`, file.id ?? null, name),
      ];
      const row = source === undefined ? undefined : database.local.get(source);
      if (source === undefined || row === undefined) continue;
      const path = pathOfRow(root, [source, row]);
      if (isEvicted(path)) continue;
      this.#paths.set(name, changed.has(source) ? this.#preserve(path) : path);
    }
  }

  /** Returns the path of a local file whose blocks can probably be reused to download `name`. */
  pathFor(name: string): string | undefined {
    return this.#paths.get(name);
  }

  [Symbol.dispose](): void {
    try {
      if (infoAt(this.#linkFolder)) Deno.removeSync(this.#linkFolder, { recursive: true });
    } catch {
      // Ignore the error: leftover hard links only waste space, and the next cleanup removes them.
    }
  }

  #preserve(path: string): string {
    const link = join(this.#linkFolder, String(this.#paths.size));
    try {
      Deno.mkdirSync(this.#linkFolder, { recursive: true, mode: 0o700 });
      Deno.linkSync(path, link);
      return link;
    } catch {
      return path; // Without hard links, the content is downloaded if its source is gone by then.
    }
  }
}

/** Returns the CID of a local file if a synced file has the same content. */
export async function syncedCidOf(
  context: SyncContext,
  local: LocalEntry,
  { database: { synced }, hashes }: {
    readonly database: StateDatabase;
    readonly hashes: Hashes;
  },
): Promise<string | undefined> {
  const [[, sample] = []] = synced.where("size = ? LIMIT 1", local.size);
  if (sample === undefined || local.size === 0 || kindOf(local) !== "file") return undefined;
  // Ignore a read error here, since the attempt to upload the file will report it.
  const cid = await hashOf(context, local, { chunkBytes: sample.chunkBytes, hashes })
    .catch(() => "");
  return synced.names("size = ? AND cid = ? LIMIT 1", local.size, cid).length > 0 ? cid : undefined;
}
