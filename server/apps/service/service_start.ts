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

/** A service, what runs it, and as whom. */
export interface Installation {
  readonly service: Service;
  readonly manager: ServiceManager;
  readonly account: Account;
}

/** Why a service does not work. */
export interface StartFault {
  readonly reason: string;
  /** Whether it is still running, and may yet succeed. */
  readonly isStarting: boolean;
}

/** A service, and when it was told to start, in milliseconds since the epoch. */
export interface Start extends Installation {
  readonly at: number;
  /** Its log since then. */
  readonly log: () => Promise<string>;
  /** Whether it may have disks besides `service.folders`, whose logged failures do not count. */
  readonly hasOtherDisks?: boolean;
}

/** Waits until a node listens, or a sync or backup reaches its pool. @returns why it does not */
export async function faultOfStart(start: Start): Promise<StartFault | undefined> {
  const { service, manager } = start;
  const failed = (reason: string): StartFault => ({ reason, isStarting: false });
  const unreached = await faultOfLogin(start);
  if (unreached !== undefined) return failed(unreached);
  const hasNodes = service.kind === "node" && service.folders.length > 0;
  const deadline = performance.now() + (hasNodes ? listenMsMax : settleMs);
  while (true) {
    await waitFor(lookMs);
    const silent = hasNodes ? await silentFolders(start) : [];
    if (hasNodes && silent.length === 0) return undefined;
    if (await manager.stateOf(service.name) !== "running") {
      await waitFor(lookMs); // the journal may be a moment behind
      return failed(lastErrorIn(await start.log()) ?? "it has exited");
    }
    // The nodes of other disks keep the service running when one is refused.
    const readsLog = service.folders.length > 1 && !start.hasOtherDisks;
    const error = readsLog ? lastErrorIn(await start.log(), true) : undefined;
    if (error !== undefined) return failed(error);
    if (performance.now() < deadline) continue;
    if (!hasNodes) return undefined;
    return { reason: `no node is listening in ${silent.join(", ")} yet`, isStarting: true };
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

/**
 * Why a sync or backup cannot use its pool. It would keep retrying, so another command tests the
 * same user and login.
 */
export async function faultOfLogin(
  { service, account }: Installation,
): Promise<string | undefined> {
  if (service.probe === undefined) return undefined;
  const errors = await errorsAs(account, {
    command: service.probe,
    environment: { ...service.environment, ...service.secrets },
  });
  return errors === undefined ? undefined : lastErrorIn(errors) ?? "its pool is not responding";
}
