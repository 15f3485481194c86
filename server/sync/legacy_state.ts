// Imports the JSON state that releases up to 0.6.0 wrote, so that an upgrade transfers nothing.

import * as v from "valibot";
import type { StateDatabase } from "./state_database.ts";
import { settingsKey, settingsShape } from "./sync_state.ts";

const number = v.optional(v.number());
const fileShape = v.object({
  cid: v.string(),
  chunkBytes: v.number(),
  size: v.number(),
  mtime: v.number(),
  ctime: number,
  inode: number,
  born: number,
  mode: number,
  poolMode: number,
  modifiedAt: number,
  hash: v.optional(v.string()),
  wasIgnored: v.optional(v.boolean()),
});
const stateShape = v.object({
  ...settingsShape.entries,
  folders: v.optional(v.array(v.tuple([v.string(), v.number(), v.number()])), []),
  // v.record() would drop files named `constructor` or `prototype`.
  files: v.custom<object>((files) => typeof files === "object" && files !== null),
});

/**
 * Imports the JSON sync state of an earlier release into an empty database.
 * @throws {SyntaxError}, {v.ValiError} if the text is damaged
 */
export function importLegacyState(database: StateDatabase, text: string): void {
  const { files, folders, ...settings } = v.parse(stateShape, JSON.parse(text));
  for (const [name, file] of Object.entries(files)) {
    const composed = name.normalize("NFC");
    if (name === composed || !database.synced.has(composed)) {
      database.synced.set(composed, v.parse(fileShape, file));
    }
  }
  for (const [name, inode, born] of folders) database.folders.set(name, { inode, born });
  const isUnbound = settings.folder === undefined;
  database.settings.set(settingsKey, { json: JSON.stringify({ ...settings, isUnbound }) });
}
