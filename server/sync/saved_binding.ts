// The pool, user, pool folder, exclusions and direction of a local folder. They decide who can read
// its files and what is deleted, so they must outlast damage to the sync state: the user's own data
// folder has a copy.

import { dirname } from "node:path";
import * as v from "valibot";
import { replaceText } from "../transfer/local/local_files.ts";
import { outerPath, readOuter, readSettings } from "./state_file.ts";
import { lockRoot } from "./sync_root.ts";
import { identityOf, settingsShape } from "./sync_state.ts";
import { syncStateFormat, type UpgradedState } from "../../shared/formats/records/sync_state.ts";

const bindingShape = v.pick(settingsShape, [
  "pool",
  "user",
  "folder",
  "formerName",
  "hidesNames",
  "excludes",
  "direction",
  "removeAfterMs",
  "root",
]);

const bindingFormat = syncStateFormat(bindingShape);

/** What a local folder was last synced with. */
export type SavedBinding = UpgradedState<v.InferOutput<typeof bindingShape>>;

/**
 * Waits for the folder's lock, and reads its binding.
 * @returns undefined if it was never synced @throws as lockRoot()
 */
export async function readBinding(
  root: string,
  signal: AbortSignal,
): Promise<SavedBinding | undefined> {
  if (!isReadableFolder(root)) return undefined;
  using _lock = await lockRoot(root, signal);
  return bindingOf(root, readSettings(root));
}

/** The binding in a folder's state, or the copy if the state has lost it. */
export function bindingOf(root: string, state: SavedBinding | undefined): SavedBinding | undefined {
  if (state?.pool) return bindingFormat.upgrade(storedBindingOf(state));
  const [copy, { inode, born }] = [readOuter(root, "binding", bindingShape), identityOf(root)];
  return copy?.root?.inode === inode && copy.root.born === born
    ? bindingFormat.upgrade(copy)
    : undefined;
}

/** Updates the copy of a committed state's binding. @throws never */
export function copyBinding(root: string, state: SavedBinding): void {
  const text = JSON.stringify(storedBindingOf(state));
  if (text === JSON.stringify(readOuter(root, "binding", bindingShape))) return;
  const path = outerPath(root, "binding");
  try {
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceText(path, text);
  } catch {
    // On a full or read-only disk, the state is the only copy.
  }
}

function storedBindingOf(state: SavedBinding): v.InferOutput<typeof bindingShape> {
  return v.parse(bindingShape, bindingFormat.toStored(state));
}

function isReadableFolder(root: string): boolean {
  try {
    return Deno.statSync(root).isDirectory;
  } catch {
    return false; // The sync pass creates the folder, or reports why it cannot.
  }
}
