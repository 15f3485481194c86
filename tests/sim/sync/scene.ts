// Defines the types and helpers that the sync simulator's scenarios share.

import type { Computer } from "./computer.ts";
import type { Ledger } from "./ledger.ts";
import type { Office } from "./office.ts";
import type { recording } from "./user.ts";

type User = ReturnType<typeof recording>;

export interface Scene {
  readonly office: Office;
  readonly ledger: Ledger;
  readonly computer: Computer;
  readonly user: User;
  colleague(change: (user: User) => void): Promise<void>;
  /** Runs `sync --once`, and calls `action` at the first event that matches. */
  syncWith(event: RegExp, action: () => unknown): Promise<void>;
}

export type Scenarios = Readonly<Record<string, (scene: Scene) => Promise<void> | void>>;

/** Exchanges the names of the shared folder and a private one. */
export function swap({ rename }: User): void {
  rename(["a/", "t/"], ["b/", "a/"], ["t/", "b/"]);
}

/** Requires that sync keeps these files and asks about them. The user then uploads them. */
export async function expectHeld(
  { office, ledger, computer }: Scene,
  names: readonly string[],
  ...flags: string[]
): Promise<void> {
  const { agreesTo } = computer;
  computer.agreesTo = /may be the last copies/;
  for (const more of [flags, []]) {
    const { code, text } = await computer.sync("--once", ...more);
    ledger.check("state", code !== 0 && text.includes("upload them with --reset"), text);
    const [local, pool] = [
      computer.place.contents(),
      new Set((await office.colleague.contents()).values()),
    ];
    for (const name of names) {
      ledger.check(
        "deletion",
        local.has(name) && !pool.has(local.get(name)),
        `${name} is not held`,
      );
    }
  }
  computer.agreesTo = agreesTo;
  await computer.sync("--once");
}
