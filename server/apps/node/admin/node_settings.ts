// Connects the pool-wide settings with a node's configuration and engines.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import {
  defaultMaintenanceTime,
  parseTimeOfDay,
  type TimeOfDay,
} from "../../../../shared/base/maintenance_window.ts";
import {
  automatic,
  isSleepGrace,
  lockSensitiveFlags,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import { assertNoLock } from "../../../engine/files/buckets/lock_guard.ts";
import { LiveSettings } from "../../../engine/upkeep/admin/live_settings.ts";
import {
  createPoolSettings,
  type PoolSettings,
} from "../../../engine/upkeep/admin/setting_changes.ts";
import { pathPlaces } from "../../../platform/program/program.ts";
import { knownZone } from "../../../platform/work/daily_time.ts";
import { type Config, isPinned, readValue } from "../../launch/config.ts";
import type { CallNode } from "../../../../shared/upkeep/admin/node_calls.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import type { NodeView } from "./node_view.ts";
import type { LossPorts } from "../../../engine/upkeep/admin/setting_losses.ts";

type SettingParts = CommonParts & { readonly engines: NodeEngines; readonly view: NodeView };

/** The configuration key of each pool-wide setting that has a flag. */
export const configKeys = {
  "keep-versions": "keepVersionsMs",
  "versions-share": "versionsShare",
  replicas: "replicas",
  grace: "graceMs",
  away: "awayMs",
} as const;

/** Creates the settings in effect, which start with the node's own values. */
export function makeLiveSettings(config: Config): LiveSettings {
  return new LiveSettings((flag) =>
    flag === "maintenance-time" ? { value: defaultMaintenanceTime, isPinned: false } : ({
      value: config[configKeys[flag]] ?? automatic,
      isPinned: config.control === "self" ||
        config.settings.some((one) => one.flag === flag && isPinned(one)),
    })
  );
}

/** Creates the service that lists and changes them. */
export function makePoolSettings(parts: SettingParts, callNode: CallNode): PoolSettings {
  const { view, network, engines: { own, files: { holds } } } = parts;
  return createPoolSettings({
    ...lossPortsOf(parts),
    own,
    callNode,
    nodes: view.nodes,
    lineage: () => network.consensus.roster()?.lineage,
    parse: ({ flag, label }, text) =>
      flag === "maintenance-time" ? readMaintenanceTime(text) : {
        value: readValue(configKeys[flag], { text, origin: "", label }, pathPlaces()) ?? automatic,
      },
    async assertAllowed(setting, value) {
      const graceMs = parts.live.get("grace");
      const isShorter = graceMs !== automatic && (value ?? 0) < graceMs;
      if (!isSleepGrace(setting.flag, value) || isShorter) await assertLocksAllow(parts, setting);
    },
    lockingBucket: () => lockingBucket(parts),
    async heldFolders() {
      await holds.look(new AbortController().signal);
      return holds.all().map(({ folder }) => folder);
    },
  });
}

/** What the confirmation of a lower value needs for its estimate. */
export function lossPortsOf({ live, view, engines }: SettingParts): LossPorts {
  return { live, index: engines.catalog.index, nodes: view.nodes, now: engines.files.now };
}

/** Refuses a change that could defeat object lock. @throws {SkyringError} forbidden */
export async function assertLocksAllow(
  { config, engines }: SettingParts,
  { flag, label = flag }: { readonly flag: string; readonly label?: string | undefined },
): Promise<void> {
  if (lockSensitiveFlags.includes(flag) && !config.allowDespiteLock) {
    await assertNoLock(engines.own, `change ${label}`);
  }
}

/** The bucket for which assertLocksAllow() refuses changes, if there is one. */
export function lockingBucket(parts: SettingParts): Promise<string | undefined> {
  return assertLocksAllow(parts, { flag: "replicas" }).then(() => undefined, (error) => {
    if (!hasCode(error, "forbidden")) throw error;
    return String(error.data["bucket"]);
  });
}

function readMaintenanceTime(text: string): TimeOfDay {
  const time = parseTimeOfDay(text);
  const zone = time?.zone && knownZone(time.zone);
  if (time !== undefined && (time.zone === undefined || zone)) return { ...time, zone };
  const expected = "expected a time of day with its zone, such as 02:00 Europe/Berlin or 18:00Z";
  throw new SkyringError("bad_setting", `Cannot use ${text} for maintenance-time: ${expected}`);
}
