// Interrupts a command at each of its writes, for tests of commands that change access.

import assert from "node:assert/strict";
import { finishInterruptedCommands } from "../../server/engine/team/shares/interrupted_commands.ts";
import type { FixturePool } from "./fixture_pool.ts";
import { type Office, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { forEachCrashPoint, type Scenario } from "../crash_points.ts";

export const trip = "anna/trip/";
export const rome = "anna/rome/";

/** Runs a command on a node that crashes at one write. @returns whether the crash happened */
type Interrupt = (command: () => Promise<unknown>) => Promise<boolean>;

/** Runs a test without a crash, and at the crash points of the command that it interrupts. */
export async function forEachWrite(
  test: (office: Office, interrupt: Interrupt) => ReturnType<Scenario>,
  options?: { readonly gatePoints: number },
): Promise<void> {
  const writes = await forEachCrashPoint(async (crash) => {
    let result: Awaited<ReturnType<Scenario>> = undefined;
    await withOffice(async (office) => {
      result = await test(office, async (command) => {
        const { records } = (office.ports.pool as FixturePool).ports;
        const { change } = records;
        records.change = (...given) =>
          crash.allowsWrite() ? change.apply(records, given) : Promise.reject(new Error("killed"));
        await command();
        records.change = change;
        return crash.hasHappened;
      });
    });
    return result;
  }, options);
  assert.ok(writes > 1, "the command has several writes");
}

export function share(ask: Ask, right: object): ReturnType<Ask> {
  return ask("PUT /api/rights", { body: { folder: trip, user: "carl", access: "read", ...right } });
}

export async function shareTrip({ anna }: Office, right: object = {}): Promise<void> {
  await anna(`PUT /api/files/${trip}a.txt`, { body: "a" });
  assert.equal((await share(anna, right)).status, 204);
}

/** The details of the audit entries with this action. */
export async function audited({ order }: Office, action: string): Promise<string[]> {
  const items: { action: string; detail: string }[] = (await order("GET /api/audit")).items;
  return items.filter((entry) => entry.action === action).map(({ detail }) => detail);
}

export const removals: Record<string, (office: Office) => string> = {
  "user.remove": () => "DELETE /api/users/anna?folder=keep&heir=bob",
  "group.remove": () => "DELETE /api/groups/office",
  "key.revoke": ({ anna }) => `DELETE /api/users/anna/keys/${anna.key.id}`,
};

/** Lets the pool look for interrupted commands at a later time. @returns how many it finished */
export async function sweep(
  { accounts, services }: Office,
  afterMs: number = 60_000,
): Promise<number> {
  const { now } = accounts.options;
  Object.assign(accounts.options, { now: () => now() + afterMs });
  accounts.options.own.clock.trusted = accounts.options.now;
  return await finishInterruptedCommands(services);
}
