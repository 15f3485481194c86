// Policies and voters of a pool of six equal nodes in three zones, for tests of routes and pages.

import type { Policies } from "../../server/engine/upkeep/policies/policy_service.ts";
import { createVoters, type Voters } from "../../server/engine/cluster/membership/voters.ts";
import { systemClock } from "../../server/platform/work/clock.ts";
import { asNodeId } from "../../shared/base/ids.ts";
import { foundingRoster } from "../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import { formOf } from "../../shared/upkeep/policies/form.ts";
import { outlookOf, planOf } from "../../shared/upkeep/health/policy_plan.ts";
import { type Policy, policyFolderOf } from "../../shared/upkeep/policies/policy.ts";
import { job } from "./fake_actions.ts";

const members = Array.from({ length: 6 }, (_, at) => {
  return { id: asNodeId(`node-${at + 1}`), since: 1, capacity: 1e12, zone: `zone-${at % 3}` };
});
const usual = { need: 1, replicas: 3 };
const stored = { files: 0, bytes: 0, diskBefore: 0, diskAfter: 0, weakened: 0, isComplete: true };

/** They remember what is set, and convert nothing. */
export function createFakePolicies(): Policies {
  const table = new Map<string, Policy>();
  const known = () => ({ items: [...table.values()], usual, suggestion: undefined });
  return {
    known,
    list: () => Promise.resolve(known()),
    outlooks: (forms) =>
      forms.slice(0, 3).map((form) => outlookOf({ members, nameOf: String }, form)),
    change(text, { form, dryRun }) {
      const folder = policyFolderOf(text);
      const [from, to] = [formOf(table.get(folder) ?? usual), form ?? usual];
      const plan = planOf({ members, nameOf: String }, { folder, from, to, stored, freeBytes: 0 });
      if (dryRun) return Promise.resolve({ plan });
      if (form === undefined) table.delete(folder);
      else table.set(folder, { ...form, folder, setAt: 1, isUnset: false, conversion: null });
      return Promise.resolve({ plan, job });
    },
  };
}

/** The real orders, with a council that agrees at once. */
export function createFakeVoters(): Voters {
  const founding = { founder: asNodeId("node-1"), foundedAt: 1, salt: "", capacity: 1, zone: "" };
  let roster: Roster = { ...foundingRoster(founding), members, council: [] };
  return createVoters({
    consensus: {
      roster: () => roster,
      history: () => [roster],
      propose(proposal) {
        if (proposal.kind !== "voters") return;
        roster = { ...roster, voters: { count: proposal.count, since: 0 } };
      },
    },
    features: { use: () => Promise.resolve(), ask: () => true },
    netmap: { profileOf: () => undefined, stateOf: () => "alive", nameOf: String },
    clock: systemClock,
  });
}
