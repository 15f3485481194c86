// The record of one ACME certificate, and how orders and ARI checks change it.
//
// The optional fields can be left over from an earlier certificate. Those that
// describe one certificate therefore contain its hash.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import {
  nearExpiry,
  nextCheckTime,
  nextOrderTime,
  type OrderNeed,
  type OrderState,
  renewalTime,
} from "../../../../shared/access/https/renewal.ts";
import {
  certificateRequestShape,
  tlsPairShape,
} from "../../../../shared/api/certificate_answers.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { httpsFolder } from "../../../../shared/names/own_names.ts";
import { hashOf } from "../auth/credentials.ts";
import type { AcmeOutcome } from "./acme_order.ts";
import { domainsOf, validityOf } from "./pem.ts";
import type { RenewalInfo } from "./renewal_info.ts";

/** One record for each combination of a CA and a set of names. */
export const orderRecords = {
  folder: `${httpsFolder}orders/`,
  shape: v.object({
    pair: v.nullable(tlsPairShape),
    claim: v.nullable(v.object({ id: v.string(), at: v.number() })),
    finishedAt: v.number(),
    failures: v.number(),
    failure: v.nullable(v.string()),
    retryAt: v.optional(v.number()),
    /** The request that caused the last order or ARI check. */
    wanted: v.optional(v.object({ request: certificateRequestShape, at: v.number() })),
    /** The hash of the certificate that an admin asked to replace. */
    replace: v.optional(v.string()),
    advice: v.optional(v.object({
      hash: v.string(),
      checkedAt: v.number(),
      checkAfterMs: v.optional(v.number()),
      window: v.optional(v.object({ from: v.number(), to: v.number() })),
    })),
  }),
} as const;

/** A certificate, and the progress of its renewal. */
export type OrderRecord = v.InferOutput<typeof orderRecords.shape>;

/** The record before the first order. */
export const unordered: OrderRecord = {
  pair: null,
  claim: null,
  finishedAt: 0,
  failures: 0,
  failure: null,
};
const failureCharactersMax = 500;

interface OrderPlan {
  readonly orderAt: number;
  /** When either an order or an ARI check is due. */
  readonly dueAt: number;
  readonly need: OrderNeed;
  readonly replaces: string | undefined;
}

/** Decides when to contact the CA next, and what an order at `now` has to achieve. */
export function planOrder(record: OrderRecord, now: number, isRestart = false): OrderPlan {
  const [chain, hash, advice] = [record.pair?.cert, chainHash(record), adviceOf(record)];
  const [validity, window] = [chain === undefined ? undefined : validityOf(chain), advice?.window];
  // The hash picks a random point in the window, on which all nodes agree.
  const share = Buffer.from(hash, "base64url").readUInt16BE(0) / 2 ** 16;
  const isForced = validity === undefined || record.replace === hash;
  const renewAt = isForced ? 0 : renewalTime(validity, window && { ...window, share });
  const state: OrderState = { ...record, validity, renewAt, claimedAt: record.claim?.at ?? null };
  const orderAt = nextOrderTime(state, { now, isRestart });
  const isUrgent = isForced || nearExpiry(validity, now) !== undefined ||
    now > (window?.to ?? Infinity);
  return {
    orderAt,
    dueAt: Math.min(orderAt, chain ? nextCheckTime(state, { ...advice, now }) : Infinity),
    need: { covered: chain ? domainsOf(chain) : [], isDue: renewAt <= now, isUrgent },
    replaces: window && chain,
  };
}

/** Makes an order due now, unless the CA has asked for a delay. */
export function withRenewalForced(old: OrderRecord): OrderRecord {
  return { ...old, replace: chainHash(old), finishedAt: 0, failures: 0 };
}

/** Records the result of an ACME order. */
export function withOutcome(old: OrderRecord, outcome: AcmeOutcome, now: number): OrderRecord {
  const { pair, failure, retryAfterMs, window, checkAfterMs } = outcome;
  const record: OrderRecord = {
    ...old,
    pair: pair ?? old.pair,
    claim: null,
    finishedAt: now,
    failures: failure === undefined ? 0 : old.failures + 1,
    failure: failure === undefined ? null : printable(failure).slice(0, failureCharactersMax),
    retryAt: retryAfterMs && now + retryAfterMs,
  };
  // Advice to renew a new certificate at once would cause an endless series of orders.
  const info = { checkAfterMs, window: window && window.from > now ? window : undefined };
  return pair ? withAdvice(record, info, now) : record;
}

/** Records the end of an ARI check. A failed check keeps the previous window. */
export function withAdvice(old: OrderRecord, info: RenewalInfo, now: number): OrderRecord {
  const { checkAfterMs, window = adviceOf(old)?.window } = info;
  const advice = { hash: chainHash(old), checkedAt: now, checkAfterMs, window };
  // The backoff for a dead name must not delay replacing a certificate that was just revoked.
  const isRevoked = window && window.to < now && (adviceOf(old)?.window?.to ?? now) >= now;
  return { ...old, claim: null, advice, failures: isRevoked ? 0 : old.failures };
}

function adviceOf(record: OrderRecord): OrderRecord["advice"] {
  return record.advice?.hash === chainHash(record) ? record.advice : undefined;
}

function chainHash({ pair }: OrderRecord): string {
  return hashOf(pair?.cert ?? "");
}
