// The dialled side of admission (messages: shared/peer/admission.ts; the dialler's side:
// shared/peer/admission_dial.ts).

import {
  encodeAdmission,
  judgeTicket,
  nonceBytes,
  proofOf,
  type RefusalReason,
  type Ticket,
  type Transcript,
} from "../../../../shared/peer/admission.ts";
import {
  beginningOf,
  type DialContext,
  toldStart,
} from "../../../../shared/peer/admission_dial.ts";
import {
  type ExchangeOutcome,
  hear,
  type Judged,
  judgeProofs,
  refuse,
  refused,
  refuseVersion,
} from "../../../../shared/peer/admission_words.ts";
import { clashOf, ownSpeech, speechTo } from "../../../../shared/peer/speech.ts";
import type { PeerRole } from "../../../../shared/peer/caller.ts";
import type { Mailbox } from "../../../../shared/peer/mailbox.ts";

/** What the dialled side knows before the first message. */
export interface AcceptContext extends Omit<DialContext, "ticket"> {
  /** Keys for tickets; never empty. */
  readonly tickets: readonly Uint8Array[];
  readonly now: () => number;
  /** The last check of a proved peer: the reason to refuse one more of its role. */
  readonly refusalOf: (role: PeerRole) => RefusalReason | undefined;
}

/** Runs the dialled side. A peer's fault is a returned result, not an exception. */
export async function acceptExchange(
  mail: Mailbox,
  context: AcceptContext,
): Promise<ExchangeOutcome> {
  const hello = await hear(mail, "hello");
  if (!hello.ok) return hello;
  const speaks = speechTo(hello.message.role, context.speaks ?? ownSpeech);
  const other = hello.message.speaks;
  if (clashOf(speaks, other) !== undefined) return refuseVersion(mail, { own: speaks, other });
  const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const own = { nonce, boot: context.bootId, speaks, ...toldStart(context) };
  mail.send(encodeAdmission({ t: "challenge", ...own }));
  const proof = await hear(mail, "proof");
  if (!proof.ok) return proof;
  const transcript: Transcript = {
    group: context.group,
    role: hello.message.role,
    diallerId: context.remoteId,
    acceptorId: context.selfId,
    diallerNonce: hello.message.nonce,
    acceptorNonce: nonce,
    diallerBoot: hello.message.boot,
    acceptorBoot: context.bootId,
  };
  const judged = hello.message.role === "member"
    ? judgeProofs(transcript, { ...context, macs: proof.message.macs, side: "dialler" })
    : judgeTab(hello.message.ticket, context);
  if (!judged.ok) return { ...refuse(mail, judged.reason), speaks: other };
  const macs = judged.key === undefined
    ? []
    : [proofOf(transcript, { key: judged.key, side: "acceptor" })];
  const beginning = beginningOf(hello.message, hello.message.role);
  const objection = await context.objectionTo?.(beginning);
  if (objection !== undefined) return refuse(mail, objection.reason, objection.proof);
  const refusal = context.refusalOf(hello.message.role);
  if (refusal !== undefined) return refuse(mail, refusal);
  mail.send(encodeAdmission({ t: "welcome", macs }));
  const done = await hear(mail, "done");
  if (!done.ok) return done;
  const { role, boot, start } = beginning;
  const signed = role === "member" ? start : undefined;
  return { ok: true, role, bootId: boot, start: signed, speaks: other, key: judged.key };
}

function judgeTab(ticket: Ticket | undefined, context: AcceptContext): Judged {
  if (ticket === undefined) return refused("bad_ticket");
  const verdict = judgeTicket(ticket, {
    keys: context.tickets,
    group: context.group,
    peerId: context.remoteId,
    now: context.now(),
    equal: context.equal,
  });
  return verdict === "good" ? { ok: true, key: undefined } : refused(verdict);
}
