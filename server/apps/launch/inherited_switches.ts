// A new disk shares the flags of its machine's other disks, so it also takes the switches that
// "Open to my network" has saved for them. Node.js runs this file, too.

import { existsSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { settingsIn } from "./settings_file.ts";

const switches = ["network", "https-lan"];

/** Copies a sibling's switches into a folder that has no saved settings. @throws on disk errors */
export function inheritSwitches(folder: string, siblings: readonly string[]): void {
  const [path, ...others] = [folder, ...siblings].map((one) => join(one, "settings.json"));
  if (path === undefined || existsSync(path)) return;
  for (const other of others) {
    const saved = [...settingsIn(readTextFile(other) ?? "{}", other)]
      .filter(([name]) => switches.includes(name));
    if (saved.length === 0) continue;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const text = `${JSON.stringify(Object.fromEntries(saved), null, 2)}\n`;
    writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true });
    return renameSync(`${path}.new`, path);
  }
}
