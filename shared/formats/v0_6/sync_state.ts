// The JSON state that `sync` wrote up to 0.6.0. Importing it avoids transfers after an upgrade.

import * as v from "valibot";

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
const stateShape = v.looseObject({
  folders: v.optional(v.array(v.tuple([v.string(), v.number(), v.number()])), []),
  // v.record() would drop files named `constructor` or `prototype`.
  files: v.custom<object>((files) => typeof files === "object" && files !== null),
});

interface JsonSyncState {
  /** The synced files, by their names in NFC. */
  readonly files: ReadonlyMap<string, v.InferOutput<typeof fileShape>>;
  readonly folders: readonly (readonly [name: string, inode: number, born: number])[];
  /** Not validated, because their schema is the current one. */
  readonly settings: unknown;
}

/** Parses a state file. @throws {SyntaxError}, {v.ValiError} if the text is damaged */
export function parseJsonSyncState(text: string): JsonSyncState {
  const { files: stored, folders, ...settings } = v.parse(stateShape, JSON.parse(text));
  const files = new Map<string, v.InferOutput<typeof fileShape>>();
  for (const [name, file] of Object.entries(stored)) {
    const composed = name.normalize("NFC");
    if (name === composed || !files.has(composed)) files.set(composed, v.parse(fileShape, file));
  }
  return { files, folders, settings: { ...settings, isUnbound: settings["folder"] === undefined } };
}
