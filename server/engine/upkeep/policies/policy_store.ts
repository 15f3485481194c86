// The records of policies, read and changed through a quorum.

import { hasCode } from "../../../../shared/base/errors.ts";
import { valueHeader } from "../../../../shared/names/own_names.ts";
import {
  type Policy,
  policyIdOf,
  policyRecords,
} from "../../../../shared/upkeep/policies/policy.ts";
import type { KnownFile } from "../../files/pool.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** Methods throw as those of OwnRecords. Edits may run several times. */
export class PolicyStore {
  readonly #own: OwnRecords;

  constructor(own: OwnRecords) {
    this.#own = own;
  }

  async get(folder: string): Promise<Policy | undefined> {
    return (await this.#own.get(policyRecords, policyIdOf(folder)))?.value;
  }

  /** Makes or replaces a policy. The first one switches the feature `erasure` on. */
  async set(folder: string, edit: (policy: Policy | undefined) => Policy): Promise<void> {
    await this.#own.change(policyRecords, { id: policyIdOf(folder), edit });
  }

  /** Changes a policy, if the folder has one. */
  async change(folder: string, edit: (policy: Policy) => Policy): Promise<void> {
    await this.#own.changeIfThere(policyRecords, { id: policyIdOf(folder), edit });
  }

  /** Notes that the files are converted, if `isIt` still holds. An unset policy then goes. */
  async finish(folder: string, isIt: (policy: Policy) => boolean): Promise<void> {
    const policy = await this.get(folder);
    if (policy === undefined || !isIt(policy)) return;
    if (!policy.isUnset) {
      return await this.change(folder, (now) => isIt(now) ? { ...now, conversion: null } : now);
    }
    const allows = (record: KnownFile | undefined) =>
      record !== undefined && isIt(JSON.parse(record.headers?.[valueHeader] ?? "{}"));
    const removal = {
      isOwn: true,
      isForGood: true,
      condition: { kind: "judged", allows },
    } as const;
    await this.#own.files.remove(policyRecords.folder + policyIdOf(folder), removal)
      .catch((error) => {
        if (!hasCode(error, "not_found", "precondition_failed")) throw error;
      });
  }
}
