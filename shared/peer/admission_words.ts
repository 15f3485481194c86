// Code for both sides of the admission exchange: it waits for a message, refuses, and checks proofs
// (messages: shared/peer/admission.ts). Every refusal has a reason.

import {
  type AdmissionMessage,
  decodeAdmission,
  encodeAdmission,
  type Equal,
  provenKey,
  type RefusalReason,
  type Transcript,
} from "./admission.ts";
import type { SignedStart, StartProof } from "./start_proof.ts";
import type { Speaks } from "./speech.ts";
import type { PeerRole } from "./caller.ts";
import type { Mailbox } from "./mailbox.ts";

/** The result of an exchange. */
export type ExchangeOutcome =
  | {
    readonly ok: true;
    readonly role: PeerRole;
    readonly bootId: string;
    /** The member's signed start, if it sent one. */
    readonly start?: SignedStart | undefined;
    readonly speaks: Speaks | undefined;
    /** The pool key that the peer proved, if any. */
    readonly key?: Uint8Array | undefined;
  }
  | {
    readonly ok: false;
    readonly reason: RefusalReason;
    readonly by: "us" | "them";
    /** What the peer said about its program, if the reason is its version or its secret. */
    readonly speaks?: Speaks | undefined;
    /** The peer's proof for the refusal, not yet checked. */
    readonly proof?: StartProof | undefined;
  };

type Refusal = Extract<ExchangeOutcome, { ok: false }>;

/** One kind of message. */
export type Said<T extends AdmissionMessage["t"]> = Extract<AdmissionMessage, { t: T }>;
/** The expected message, or the end of the exchange. */
export type Heard<T extends AdmissionMessage["t"]> =
  | { readonly ok: true; readonly message: Said<T> }
  | Refusal;

/** Waits for one message of a kind. Any other message, such as a refusal, ends the exchange. */
export async function hear<T extends AdmissionMessage["t"]>(
  mail: Mailbox,
  kind: T,
): Promise<Heard<T>> {
  const bytes = await mail.next();
  const message = bytes === undefined ? undefined : decodeAdmission(bytes);
  if (message?.t === kind) return { ok: true, message: message as Said<T> };
  if (message?.t !== "refused") return refuse(mail, "bad_message");
  const { reason, speaks, proof } = message;
  return { ok: false, reason, by: "them", speaks, proof };
}

/** Sends the reason of a refusal, then ends. */
export function refuse(mail: Mailbox, reason: RefusalReason, proof?: StartProof): Refusal {
  mail.send(encodeAdmission({ t: "refused", reason, ...(proof === undefined ? {} : { proof }) }));
  return { ok: false, reason, by: "us" };
}

/** Refuses a peer with another protocol, and names this side's protocol. */
export function refuseVersion(
  mail: Mailbox,
  speaks: { readonly own: Speaks; readonly other: Speaks | undefined },
): ExchangeOutcome {
  const reason = "other_version";
  mail.send(
    encodeAdmission({ t: "refused", reason, speaks: speaks.own }),
  );
  return { ok: false, reason, by: "us", speaks: speaks.other };
}

/** Whether the other side knows a secret, and which key proved it. */
export type Judged =
  | { readonly ok: true; readonly key: Uint8Array | undefined }
  | { readonly ok: false; readonly reason: RefusalReason };

/** Checks a peer's proofs against this side's keys. */
export function judgeProofs(
  transcript: Transcript,
  options: {
    readonly proofs: readonly Uint8Array[];
    readonly equal: Equal;
    readonly macs: readonly Uint8Array[];
    readonly side: "dialler" | "acceptor";
  },
): Judged {
  if (options.macs.length === 0) return refused("no_secret");
  const key = provenKey(transcript, { ...options, keys: options.proofs });
  return key === undefined ? refused("wrong_secret") : { ok: true, key };
}

/** The result of a failed check. */
export function refused(reason: RefusalReason): Judged {
  return { ok: false, reason };
}
