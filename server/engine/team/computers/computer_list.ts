// The dashboard's operations on syncing computers. Admins can view and remove any computer, but
// only its owner can give it instructions.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import {
  computerRecords,
  ownerIn,
  ownerOf,
  type StoredComputer,
  storedComputer,
  tokenOwnerId,
} from "../../access/people/computer_records.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import type { ComputerPorts } from "./computer_requests.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import { reportLimits } from "../../../../shared/team/computers/sync_report.ts";
import { type SyncRequest, withRequest } from "../../../../shared/team/computers/sync_settings.ts";

/** A stored computer, updated with its latest heartbeat and progress. */
export interface Computer extends StoredComputer {
  /** The record id. */
  readonly id: string;
  /** The owner's name; null for the admin token. */
  readonly user: string | null;
  readonly isOwn: boolean;
  readonly keyLabel: string | undefined;
  /** Whether the access key that the computer last used is now revoked, expired or suspended. */
  readonly hasInvalidKey: boolean;
}

/** Lists the syncing computers that the caller may see. Admins can filter them by `owner`. */
export async function listComputers(ports: ComputerPorts, owner?: string): Promise<Computer[]> {
  const { own, caller, presence, accounts } = ports;
  assertUnrestricted(caller);
  if (caller.role !== "admin") owner = ownerOf(caller);
  const index = await own.index(computerRecords, { tolerate: true });
  const records = [...owner === undefined ? index.all() : index.at(owner)];
  const sightings = records.length > 0 ? await presence.collect(owner ?? "") : undefined;
  const found = new Map(records.map(({ id, value }): [string, StoredComputer] => {
    const { seenAt = 0, activity } = sightings?.get(id) ?? {};
    const details = value.report.details && { ...value.report.details, ...activity };
    const report = { ...value.report, details };
    return [id, { ...value, report, seenAt: Math.max(seenAt, value.seenAt) }];
  }));
  const { users, keys } = await accounts.directory();
  const names = new Map([...users.values()].map(({ name, stored }) => [stored.id, name]));
  const listed = [...found].filter(([id]) =>
    names.has(ownerIn(id)) || ownerIn(id) === tokenOwnerId
  );
  return await Promise.all(listed.map(async ([id, computer]) => {
    const [user, { keyId }] = [names.get(ownerIn(id)) ?? null, computer];
    return {
      ...computer,
      id,
      user,
      isOwn: ownersFor(caller).includes(ownerIn(id)),
      keyLabel: keys.get(keyId ?? "")?.key.label,
      hasInvalidKey: user !== null && keyId !== undefined && !await accounts.findKey(keyId),
    };
  }));
}

/** One computer. @throws {SkyringError} not_found */
export async function findComputer(ports: ComputerPorts, id: string): Promise<Computer> {
  const computer = (await listComputers(ports, ownerIn(id))).find((one) => one.id === id);
  if (computer === undefined) throw notFound();
  return computer;
}

/**
 * Lists the caller's computers on which `sync` is waiting for the user to answer a question. It
 * reads only this node's memory.
 */
export function waitingComputers(
  { own, caller }: Pick<ComputerPorts, "own" | "caller">,
): { readonly id: string; readonly name: string }[] {
  return ownersFor(caller).flatMap((owner) => [...own.localIndex(computerRecords).at(owner)])
    .filter(({ value: { report, answers } }) =>
      report.isWaiting && answers.length < (report.details?.questions.length ?? 1)
    ).map(({ id, value }) => ({ id, name: value.report.computer }));
}

/**
 * Stores the user's answer to a question that `sync` has asked, for the computer to fetch.
 * @throws {SkyringError} conflict, not_found
 */
export async function answerQuestion(
  ports: ComputerPorts,
  { id, question, choice }: Readonly<Record<"id" | "question" | "choice", string>>,
): Promise<void> {
  const describe = ({ report }: StoredComputer): string => {
    const asked = report.details?.questions.find((one) => one.id === question);
    if (asked?.choices.some(({ value }) => value === choice)) return `${asked.folder}: ${choice}`;
    const text = "Cannot answer: the question has changed or was already settled";
    throw new SkyringError("conflict", text);
  };
  const stored = requireOwn(ports, id);
  const edit = (old: StoredComputer): StoredComputer => {
    describe(old);
    const others = old.answers.filter((answer) => answer.question !== question);
    return { ...old, answers: [...others, { question, choice, at: ports.now() }] };
  };
  const entry = { action: "sync.answer", subject: stored.report.computer };
  await withAudit(ports, { ...entry, detail: describe(stored) }, async () => {
    if (!await ports.own.changeIfThere(computerRecords, { id, edit })) throw notFound();
  });
}

/** Queues a change of a computer's settings. @throws {SkyringError} conflict, not_found */
export async function requestChange(
  ports: ComputerPorts,
  { id, change }: { readonly id: string; readonly change: Omit<SyncRequest, "id"> },
): Promise<void> {
  requireOwn(ports, id);
  const request = { id: randomBytes(8).toString("hex"), ...change };
  const edit = (old: StoredComputer): StoredComputer => {
    const requests = withRequest(old.requests ?? [], request);
    const refusal = (why: string) => new SkyringError("conflict", `Cannot change this: ${why}`);
    if (!old.report.details?.settings) throw refusal("the computer has not reported its settings");
    // Two places stay free, so that a paused computer can always be resumed.
    if (requests.filter(({ choice }) => choice).length > reportLimits.requests - 2) {
      throw refusal("the computer must first apply your earlier changes");
    }
    return { ...old, requests };
  };
  if (!await ports.own.changeIfThere(computerRecords, { id, edit })) throw notFound();
}

/** Removes a computer from the list, until it reports again. @throws {SkyringError} not_found */
export async function removeComputer(ports: ComputerPorts, id: string): Promise<void> {
  const { own, caller } = ports;
  assertUnrestricted(caller);
  const owner = ownerIn(id);
  if (caller.role !== "admin" && !ownersFor(caller).includes(owner)) throw notFound();
  if (storedComputer(own, id)) await own.remove(computerRecords, id);
}

/** The owner IDs whose computers a caller controls. For admins, they include the admin token's. */
function ownersFor(caller: Caller): string[] {
  if (caller.isLimited || !caller.mayWrite) return [];
  return [...caller.id ? [caller.id] : [], ...caller.role === "admin" ? [tokenOwnerId] : []];
}

function requireOwn({ own, caller }: ComputerPorts, id: string): StoredComputer {
  const stored = storedComputer(own, id);
  if (stored === undefined || !ownersFor(caller).includes(ownerIn(id))) throw notFound();
  return stored;
}

function assertUnrestricted({ isLimited }: Caller): void {
  if (isLimited) {
    throw new SkyringError("forbidden", "Cannot manage computers with a restricted key");
  }
}

function notFound(): SkyringError {
  return new SkyringError("not_found", "Cannot find that computer");
}
