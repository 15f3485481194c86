// The values of the pool-wide settings that are in effect on this node. They follow the catalog,
// and are cached, so reading one costs no I/O.

import { asLineage } from "../../../../shared/base/ids.ts";
import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { isOf } from "../../../../shared/cluster/consensus/chain.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import {
  type VersionRetention,
  versionRetention,
} from "../../../../shared/files/version_retention.ts";
import {
  candidatesOf,
  type OwnValue,
  type PoolFlag,
  settingRecords,
  type SettingValues,
  type StoredSettings,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import { type FollowedCatalog, RecordIndex, sortedById } from "../../files/own/record_index.ts";

interface FollowPorts {
  readonly catalog: FollowedCatalog;
  readonly roster: () => Roster | undefined;
  /** The catalog has all changes of the settings up to this time. */
  readonly verifiedAt: () => number;
  readonly now: () => number;
}

/** Until follow() is called, it returns the node's own values. */
export class LiveSettings {
  readonly own: (flag: PoolFlag) => OwnValue;
  readonly retention: VersionRetention = versionRetention(
    () => this.#candidates("keep-versions"),
    {
      now: () => this.#ports?.now() ?? 0,
      verifiedAt: () => this.#ports?.verifiedAt() ?? 0,
      isMerging: () => this.#ports?.roster()?.members.some(({ offers }) => offers) ?? false,
    },
  );
  readonly #cache = new Map<PoolFlag, ReturnType<typeof candidatesOf>>();
  #cachedFor: { readonly cleared?: number | undefined; readonly roster?: Roster | undefined } = {};
  #ports: FollowPorts | undefined;
  #index: RecordIndex<SettingValues> | undefined;

  constructor(own: LiveSettings["own"]) {
    this.own = own;
  }

  follow(ports: FollowPorts): void {
    [this.#ports, this.#index] = [ports, new RecordIndex(ports.catalog, settingRecords).load()];
    ports.catalog.onChange((changes) => {
      for (const { entry } of changes) {
        if (entry.key.name.startsWith(settingRecords.folder)) this.#cache.clear();
      }
    });
  }

  get(flag: PoolFlag): number {
    return this.#candidates(flag)[0].value;
  }

  /** The time of daily maintenance. */
  readonly maintenanceTime = (): TimeOfDay => this.#candidates("maintenance-time")[0];

  stored(): StoredSettings {
    const [all, roster] = [sortedById(this.#index?.all() ?? []), this.#ports?.roster()];
    // `forget --force` starts a new lineage, which keeps the record of its parent.
    const ours = roster && all.find(({ id }) => isOf(roster, { lineage: asLineage(id), epoch: 0 }));
    return { ours, others: all.filter((record) => record !== ours) };
  }

  #candidates(flag: PoolFlag): ReturnType<typeof candidatesOf> {
    const [cleared, roster] = [this.#ports?.catalog.cleared, this.#ports?.roster()];
    if (cleared !== this.#cachedFor.cleared || roster !== this.#cachedFor.roster) {
      this.#cachedFor = { cleared, roster };
      this.#cache.clear();
    }
    const found = this.#cache.get(flag) ??
      candidatesOf(flag, { ...this.stored(), own: this.own(flag) });
    this.#cache.set(flag, found);
    return found;
  }
}
