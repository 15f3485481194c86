// A copy of a folder in memory, from which several simulations can start.

import { join } from "node:path";

/** The content of each file and subfolder, by name. */
export type SavedFolder = Map<string, Uint8Array | SavedFolder>;

export function readFolder(folder: string): SavedFolder {
  return new Map([...Deno.readDirSync(folder)].map(({ name, isDirectory }) => {
    const path = join(folder, name);
    return [name, isDirectory ? readFolder(path) : Deno.readFileSync(path)];
  }));
}

export function writeFolder(folder: string, saved: SavedFolder): void {
  Deno.mkdirSync(folder, { mode: 0o700 });
  for (const [name, content] of saved) {
    if (content instanceof Map) writeFolder(join(folder, name), content);
    else Deno.writeFileSync(join(folder, name), content, { mode: 0o600 });
  }
}
