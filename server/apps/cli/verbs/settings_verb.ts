// `settings`: shows and changes the settings that apply to all nodes.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import type { PoolSetting } from "../../../../shared/api/setting_answers.ts";
import {
  describeSource,
  minutesWarning,
  spellSettingText,
  trashLimitWords,
} from "../../../../shared/words/setting_words.ts";
import { callApi, type ResultOf } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { type Consent, withConsent } from "../../../command/loss_consent.ts";
import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { parseTimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { nextDailyTime } from "../../../platform/work/daily_time.ts";
import { parseDuration } from "../../../../shared/base/units.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const settingsFlags = {
  "--force": "confirms a risky value, such as a lower retention or fewer copies",
};
type SettingsFlags = FlagsOf<typeof settingsFlags>;

/** The verb `settings`. */
export const settingsVerb: Verb = defineVerb({
  name: "settings",
  group: "Pool",
  help: "shows or sets the settings of all nodes, such as retention and copies",
  examples: ["settings", "settings set keep-versions 90d"],
  flags: settingsFlags,
  modes: (mode) => [
    mode({
      selector: "[list]",
      run: async (command) => show(command, await callApi(command.client, settingApi.listSettings)),
    }),
    mode({ selector: "set", operands: "SETTING VALUE", flags: ["--force"], run: change }),
    mode({ selector: "unset", operands: "SETTING", flags: ["--force"], run: change }),
  ],
});

async function change(
  command: Command<SettingsFlags>,
  [flag, typed]: [string, string?],
): Promise<void> {
  const value = flag === "maintenance-time" && typed !== undefined ? withLocalZone(typed) : typed;
  const asked = { params: { name: flag }, json: { value: value ?? null } };
  const send = ({ force }: Consent) =>
    callApi(command.client, settingApi.changeSetting, { ...asked, query: { force } });
  const warning = minutesWarning(flag, value ?? "");
  if (warning !== undefined) command.terminal.warn(warning);
  show(command, await withConsent(command, send));
}

function show({ terminal }: Command, answer: ResultOf<typeof settingApi.listSettings>): void {
  const { items } = answer;
  terminal.table(items.map((one) => [one.name, describeValue(one), describeSource(one)]), answer);
  const retention = items.find(({ name }) => name === "keep-versions")?.value ?? "";
  if ((parseDuration(retention) ?? 0) > tombstoneAgeMs) terminal.remark(`${trashLimitWords}.`);
}

/** Spells out a duration, because `6m` is easily read as months: `6m (6 minutes)`. */
function describeValue({ name, value }: PoolSetting): string {
  const spelled = name === "maintenance-time" ? localTimeOf(value) : spellSettingText(name, value);
  return spelled === value ? value : `${value} (${spelled})`;
}

/** A time of day without a zone means this computer's. */
function withLocalZone(time: string): string {
  return /^\d\d?:\d\d$/.test(time) ? `${time} ${Temporal.Now.timeZoneId()}` : time;
}

/** The time of day on this computer, if that is not the one given. */
function localTimeOf(value: string): string {
  const time = parseTimeOfDay(value);
  if (time === undefined) return value;
  const here = new Date(nextDailyTime(Date.now(), time)).toTimeString().slice(0, 5);
  return value.startsWith(here) ? value : `${here} here`;
}
