// The records of policies, read and changed through a quorum.

import {
  type Policy,
  policyIdOf,
  policyRecords,
} from "../../../../shared/upkeep/policies/policy.ts";
import type { ConditionalChange, OwnRecords } from "../../files/own/own_records.ts";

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

  /** Changes a policy that passes a test. @returns the new policy, if it did */
  changeIf(folder: string, change: ConditionalChange<Policy>): Promise<Policy | undefined> {
    return this.#own.changeIf(policyRecords, { id: policyIdOf(folder), ...change });
  }

  /** Notes that the files are converted, if `isIt` still holds. An unset policy then goes. */
  async finish(folder: string, isIt: (policy: Policy) => boolean): Promise<void> {
    const policy = await this.get(folder);
    if (policy === undefined || !isIt(policy)) return;
    if (policy.isUnset) {
      const kind = { ...policyRecords, endsForGood: true };
      await this.#own.removeIf(kind, { id: policyIdOf(folder), test: isIt });
    } else await this.changeIf(folder, { test: isIt, change: { conversion: null } });
  }
}
