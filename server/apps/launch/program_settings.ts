// A gateway and an edge node read only some of a node's settings. Each lists those, and that list
// gives its help, the type of its settings, and the refusal of every other flag. Variables and
// skyring.json are not checked, because the nodes of the same machine read them too.

import { SkyringError } from "../../../shared/base/errors.ts";
import { commandLine, type Config } from "./config.ts";
import { wrapped } from "./help_layout.ts";
import { type SettingKey, settingTable } from "./setting_table.ts";

/** The part of the settings that a program with these keys may read. */
export type ConfigOf<Key extends SettingKey> = Pick<
  Config,
  Key & keyof Config | "isLogChosen" | "settings"
>;

/** Refuses a flag that is not among `keys`. @throws {SkyringError} bad_setting */
export function onlySettings<Key extends SettingKey>(
  config: Config,
  { keys, program }: { readonly keys: readonly Key[]; readonly program: string },
): ConfigOf<Key> {
  const own = keys.map((key) => settingTable[key].flag);
  const foreign = config.settings.find(({ flag, origin }) =>
    origin === commandLine && !own.includes(flag)
  );
  if (foreign === undefined) return config;
  const text = `Cannot use --${foreign.flag} with ${program}: it would have no effect`;
  throw new SkyringError("bad_setting", text, { data: { setting: foreign.flag } });
}

/** A row of a help text, for flags that need no explanation of their own. */
export function flagRow(keys: readonly SettingKey[], remark: string): string {
  return wrapped("  ", `${keys.map((key) => `--${settingTable[key].flag}`).join(", ")}: ${remark}`);
}
