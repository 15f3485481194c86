// Who has asked for the ticket of a browser tab. A ticket is only signed, and lets its tab read
// every block. So a record names the user, and nodes drop the tab once that user may not seed.

import * as v from "valibot";
import { Accounts } from "./accounts.ts";
import type { PeoplePorts } from "./user_changes.ts";
import { makerOf } from "../../../../shared/access/people/rights.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { ticketLifeMs, untiedTicketLifeMs } from "../../../../shared/base/limits.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { KnownTokens } from "./tab_logins.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { makerShape } from "../../../../shared/access/people/maker_shape.ts";

const unknownMaker: v.InferOutput<typeof makerShape> = { id: "", name: "" };

/** The id of such a record is the tab's peer id. */
export const seederRecords = {
  folder: `${ownFolders.secret}seeders/`,
  shape: v.object({ maker: makerShape, at: v.number() }),
  isUrgent: true,
  /** It names no user, so the tab stays barred. Without a record, its ticket would work. */
  safeValue: ({ modifiedAt }: UnreadableRecord) => ({ maker: unknownMaker, at: modifiedAt }),
} as const;

/** A tab shows its ticket only when it connects, and may stay connected for long after that. */
const keepMs = 90 * ticketLifeMs;

/** Call it before a caller gets a ticket. @throws as OwnRecords.change() */
export async function noteSeeder(
  { own, caller, now }: Pick<PeoplePorts, "own" | "caller" | "now">,
  peer: string,
): Promise<void> {
  const [maker, at] = [makerOf(caller), now()];
  const known = (await own.peek(seederRecords, peer))?.value;
  if (maker === undefined) return known && await own.remove(seederRecords, peer);
  const isNoted = known?.maker.id === maker.id && known.maker.key === maker.key;
  if (isNoted && at - known.at < keepMs / 2) return;
  await own.change(seederRecords, { id: peer, edit: () => ({ maker, at }) });
}

/**
 * Whether a tab's ticket was revoked with its login or its user's permission, or cannot be checked
 * yet. `since` is when the tab connected, if it has.
 */
export async function isBarred(
  { accounts, tokens }: { readonly accounts: Accounts; readonly tokens: KnownTokens },
  { id: peer, since = Infinity }: { readonly id: string; readonly since?: number },
): Promise<boolean> {
  try {
    const record = await accounts.tabLogins.find(peer);
    if (record === undefined) {
      // Nothing could revoke this connection, so the tab must show a new ticket.
      if (accounts.options.now() - since > untiedTicketLifeMs) return true;
    } else {
      const { session, user } = record.login;
      if (accounts.tabLogins.isTokenRevoked(record, tokens)) return true;
      if (session !== undefined && await accounts.isSessionOver(session, user)) return true;
    }
    const maker = (await accounts.options.own.peek(seederRecords, peer))?.value.maker;
    return maker !== undefined && (await accounts.callerOf(maker))?.maySeed !== true;
  } catch (error) {
    if (hasCode(error, "not_ready", "corrupt")) return true;
    throw error;
  }
}

/**
 * Whether a tab's ticket was requested directly, with an admin's login that is still valid. Unlike
 * isBarred(), it needs proof: a missing or inconsistent record means no.
 */
export async function isDirectAdmin(
  ports: { readonly accounts: Accounts; readonly tokens: KnownTokens },
  peer: string,
): Promise<boolean> {
  const { accounts } = ports;
  try {
    const login = (await accounts.tabLogins.find(peer))?.login;
    if (login?.isDirect !== true || await isBarred(ports, { id: peer })) return false;
    if (login.tokenHash !== undefined) return true;
    const maker = (await accounts.options.own.peek(seederRecords, peer))?.value.maker;
    if (maker === undefined || maker.name !== login.user?.name) return false;
    const caller = await accounts.callerOf(maker);
    return caller?.role === "admin" && caller.isLimited !== true;
  } catch (error) {
    if (hasCode(error, "not_ready", "corrupt")) return false;
    throw error;
  }
}

/** Deletes the records of tabs that have not asked for long. @throws as OwnRecords.remove() */
export async function dropOldSeeders({ options: { own } }: Accounts): Promise<void> {
  for await (const { id, value, isUnreadable } of own.all(seederRecords, { tolerate: true })) {
    const isOld = hasElapsed(own.clock.trusted(), { since: value.at, ms: keepMs });
    if (isOld && !isUnreadable) await own.remove(seederRecords, id);
  }
}
