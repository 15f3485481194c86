// Finds out whether a service that was just started works. A service manager knows only that its
// program has not ended yet, which on a slow machine says nothing.

import * as v from "valibot";
import { waitFor } from "../../../shared/peer/wait.ts";
import { holderOf } from "../../platform/disk/folder_lock.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import type { Service, ServiceManager } from "./service_manager.ts";
import { type Account, errorsAs } from "./this_machine.ts";

const lookMs = 250;
/** A node may have to check a large database before it listens. */
const listenMsMax = 180_000;
/** After its first request, a sync or backup that cannot use its folder ends within this time. */
const settleMs = 3_000;

const failureLine = v.object({ event: v.literal("failed"), error: v.string() });

/** A service, and when it was told to start, in milliseconds since the epoch. */
export interface Start {
  readonly service: Service;
  readonly manager: ServiceManager;
  readonly account: Account;
  readonly at: number;
  /** Its log since then. */
  readonly log: () => Promise<string>;
}

/** Waits until a node listens, or a sync or backup reaches its pool. @returns why it does not */
export async function faultOfStart(start: Start): Promise<string | undefined> {
  const { service, manager } = start;
  const isNode = service.kind === "node";
  const unreached = isNode ? undefined : await faultOfLogin(start);
  if (unreached !== undefined) return unreached;
  const deadline = performance.now() + (isNode ? listenMsMax : settleMs);
  while (true) {
    await waitFor(lookMs);
    const silent = isNode ? await silentFolders(start) : [];
    if (isNode && silent.length === 0) return undefined;
    if (await manager.stateOf(service.name) !== "running") {
      await waitFor(lookMs); // the journal may be a moment behind
      return lastErrorIn(await start.log()) ?? "it has exited";
    }
    // The nodes of other disks keep the service running when one is refused.
    const error = service.folders.length > 1 ? lastErrorIn(await start.log(), true) : undefined;
    if (error !== undefined) return error;
    if (performance.now() < deadline) continue;
    return isNode ? `no node is listening in ${silent.join(", ")} yet` : undefined;
  }
}

/** The last failure that Skyring has told in a log, or else, unless `isOwnOnly`, its last line. */
export function lastErrorIn(log: string, isOwnOnly = false): string | undefined {
  // The setup prints the version before each start.
  const lines = log.split(/\r?\n/).filter((line) => !/^(?:skyring \d\S*)?\s*$/.test(line));
  const errors = lines.flatMap((line) => {
    const logged = parseJsonAs(failureLine, line);
    if (logged) return [logged.error.replace(/^\w+: /, "").replace(/\s*\n\s*/g, " ")];
    return /^skyring: (Cannot .*)/.exec(line)?.[1] ?? [];
  });
  return errors.at(-1) ?? (isOwnOnly ? undefined : lines.at(-1));
}

async function silentFolders({ service: { folders }, at }: Start): Promise<string[]> {
  const holders = await Promise.all(folders.map((folder) => holderOf(folder)));
  // A node that ran there before is not that of the service.
  return folders.filter((_, index) => !holders[index]?.http || holders[index].startedAt < at);
}

/** A sync without its pool goes on trying. So another verb asks, with the same user and login. */
async function faultOfLogin({ service, account }: Start): Promise<string | undefined> {
  const errors = await errorsAs(account, {
    command: service.probe ?? [],
    environment: { ...service.environment, ...service.secrets },
  });
  return errors === undefined ? undefined : lastErrorIn(errors) ?? "its pool is not responding";
}
