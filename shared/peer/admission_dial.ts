// The dialler's side of admission. A node proves a secret, and a tab shows a ticket. The dialler
// proves first, so a port scanner learns nothing.

import {
  encodeAdmission,
  type Equal,
  nonceBytes,
  proofOf,
  type RefusalReason,
  secretsMax,
  type Ticket,
  type Transcript,
} from "./admission.ts";
import { clashOf, ownSpeech, type Speaks } from "./speech.ts";
import type { SignedStart, StartProof } from "./start_proof.ts";
import {
  type ExchangeOutcome,
  hear,
  judgeProofs,
  refuse,
  refuseVersion,
  type Said,
} from "./admission_words.ts";
import type { PeerRole } from "./caller.ts";
import type { Mailbox } from "./mailbox.ts";

/** The reason to refuse a peer that has proved itself, and a signature if the peer needs it. */
export interface Objection {
  readonly reason: RefusalReason;
  readonly proof?: StartProof;
}

/** What a peer says about its start. */
export interface PeerStart {
  readonly role: PeerRole;
  readonly boot: string;
  readonly start: SignedStart | undefined;
}

/** What the dialler knows before the first message. */
export interface DialContext {
  readonly group: string;
  readonly selfId: string;
  readonly remoteId: string;
  readonly bootId: string;
  /** Keys of the group's secrets, newest first; empty in a tab. */
  readonly proofs: readonly Uint8Array[];
  readonly equal: Equal;
  /** If set, this side is a tab and shows this permit instead of a secret. */
  readonly ticket?: Ticket;
  /** What this side speaks and needs now. A tab needs nothing. */
  readonly speaks?: Speaks | undefined;
  /** This start, signed; undefined in a tab. */
  readonly start?: SignedStart | undefined;
  /** The reason to refuse a peer because of its start. A tab has none. */
  readonly objectionTo?: (peer: PeerStart) => Promise<Objection | undefined>;
}

/** Runs the dialler's side. A peer's fault is a returned result, not an exception. */
export async function dialExchange(
  mail: Mailbox,
  context: DialContext,
): Promise<ExchangeOutcome> {
  const { proofs } = context;
  const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const speaks = context.speaks ?? ownSpeech;
  const role: PeerRole = context.ticket === undefined ? "member" : "tab";
  mail.send(encodeAdmission({
    t: "hello",
    nonce,
    boot: context.bootId,
    role,
    speaks,
    ...toldStart(context),
    ...(context.ticket === undefined ? {} : { ticket: context.ticket }),
  }));
  const challenge = await hear(mail, "challenge");
  if (!challenge.ok) return challenge;
  const other = challenge.message.speaks;
  if (clashOf(speaks, other) !== undefined) return refuseVersion(mail, { own: speaks, other });
  const transcript: Transcript = {
    group: context.group,
    role,
    diallerId: context.selfId,
    acceptorId: context.remoteId,
    diallerNonce: nonce,
    acceptorNonce: challenge.message.nonce,
    diallerBoot: context.bootId,
    acceptorBoot: challenge.message.boot,
  };
  const macs = proofs.slice(0, secretsMax).map((key) =>
    proofOf(transcript, { key, side: "dialler" })
  );
  mail.send(encodeAdmission({ t: "proof", macs }));
  const welcome = await hear(mail, "welcome");
  if (!welcome.ok) return { ...welcome, speaks: welcome.speaks ?? other };
  const beginning = beginningOf(challenge.message, "member");
  let key: Uint8Array | undefined;
  if (role === "member") {
    const judged = judgeProofs(transcript, {
      ...context,
      macs: welcome.message.macs,
      side: "acceptor",
    });
    if (!judged.ok) return refuse(mail, judged.reason);
    key = judged.key;
    const objection = await context.objectionTo?.(beginning);
    if (objection !== undefined) return refuse(mail, objection.reason, objection.proof);
  }
  mail.send(encodeAdmission({ t: "done" }));
  return {
    ok: true,
    role: "member",
    bootId: beginning.boot,
    start: beginning.start,
    speaks: other,
    key,
  };
}

/** This node's start, as hello and challenge carry it. */
export function toldStart({ start }: Pick<DialContext, "start">) {
  if (start === undefined) return {};
  return { start: { starts: start.starts, signature: start.signature } };
}

/** The peer's start, as its hello or challenge tells it. */
export function beginningOf(
  said: Pick<Said<"hello"> | Said<"challenge">, "boot" | "start">,
  role: PeerRole,
): PeerStart {
  const { boot, start } = said;
  return { role, boot, start: start === undefined ? undefined : { ...start, boot } };
}
