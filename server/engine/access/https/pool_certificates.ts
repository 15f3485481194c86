// Provides the HTTPS certificates of a pool's nodes and gateways, from secret records.
//
// Servers with the same public names share one ACME certificate, because CAs limit duplicates. The
// certificate's record also says which node is ordering it, and when a failed order may be retried.
// So only one node orders it at a time, and a restart reuses the issued certificate. The pool's own
// CA has no such limits, so each server gets its own certificate, and only the CA is stored.

import { createPublicKey, generateKeyPairSync } from "node:crypto";
import * as v from "valibot";
import {
  type certificateAnswer,
  type certificateRequestShape,
  tlsPairShape,
} from "../../../../shared/api/certificate_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { nextOrderTime, renewalTime } from "../../../../shared/access/https/renewal.ts";
import { httpsFolder } from "../../../../shared/names/own_names.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Log } from "../../../platform/work/log.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { OwnKind, OwnRecords } from "../../files/own/own_records.ts";
import { hashOf } from "../auth/credentials.ts";
import type { AcmeOrder } from "./acme_order.ts";
import type { issueInWorker } from "./issuer.ts";
import { validityOf } from "./pem.ts";
import { isPrivateName } from "./private_names.ts";

/** The names that a server needs, and the certificate that it has. */
export type CertificateRequest = Shaped<typeof certificateRequestShape>;
/** The reply to a certificate request: a newer certificate, if any, and when to ask again. */
export type CertificateStatus = Shaped<typeof certificateAnswer>;

interface CertificatePorts {
  readonly own: OwnRecords;
  readonly issue: typeof issueInWorker;
  readonly now: () => number;
  readonly log: Log;
}

const caRecords = { folder: `${httpsFolder}ca/`, shape: tlsPairShape } as const;
const accountRecords = {
  folder: `${httpsFolder}account/`,
  shape: v.object({ key: v.string() }),
} as const;
const orderRecords = {
  folder: `${httpsFolder}orders/`,
  shape: v.object({
    pair: v.nullable(tlsPairShape),
    claim: v.nullable(v.object({ id: v.string(), at: v.number() })),
    finishedAt: v.number(),
    failures: v.number(),
    failure: v.nullable(v.string()),
  }),
} as const;
type OrderRecord = v.InferOutput<typeof orderRecords.shape>;

const unordered: OrderRecord = {
  pair: null,
  claim: null,
  finishedAt: 0,
  failures: 0,
  failure: null,
};
const orderPollMs = 1_000;
/**
 * How often a server asks for its certificate again after a failed ACME order. The node reports the
 * failure only as long as some server keeps asking.
 */
const failurePollMs = 60_000;
const saveRetryMs = 5_000;
const stopMsMax = 2_000;
const failureCharactersMax = 500;

/** The certificate service of one node. It does nothing until a server asks. */
export class PoolCertificates {
  readonly #ports: CertificatePorts;
  readonly #stopping = new AbortController();
  readonly #orders = new Map<string, Promise<void>>();
  readonly #failures = new Map<string, { readonly text: string; readonly askedAt: number }>();

  constructor(ports: CertificatePorts) {
    this.#ports = ports;
  }

  /**
   * Returns a certificate's state. If an ACME order is due, it begins in the background.
   * @throws {SkyringError} bad_setting for a name that the pool CA cannot sign; as OwnRecords
   */
  async request(request: CertificateRequest): Promise<CertificateStatus> {
    const { acme, names, current, isRestart = false } = request;
    if (acme === undefined) return await this.#fromPoolCa(request);
    const { own, now } = this.#ports;
    const { key: accountKey } = await this.#singleton(accountRecords, createAccountKey);
    const id = hashOf(JSON.stringify([acme.directory, ...names.toSorted()]));
    const isDue = (record: OrderRecord) => this.#dueInMs(record, isRestart) === 0;
    let record = (await own.get(orderRecords, id))?.value ?? unordered;
    if (isDue(record) && !this.#orders.has(id)) {
      const claim = { id: crypto.randomUUID(), at: now() };
      const edit = (old = unordered) => record = isDue(old) ? { ...old, claim } : old;
      await own.change(orderRecords, { id, edit });
      if (record.claim?.id === claim.id) {
        const running = this.#order({ ...acme, names, accountKey }, { id, claimId: claim.id });
        this.#orders.set(id, running.finally(() => this.#orders.delete(id)));
      }
    }
    const failure = record.failure === null ? undefined : `${names[0]}: ${record.failure}`;
    if (failure === undefined) this.#failures.delete(id);
    else this.#failures.set(id, { text: failure, askedAt: now() });
    const waitMs = Math.min(this.#dueInMs(record, isRestart), failure ? failurePollMs : Infinity);
    return {
      pair: record.pair?.cert === current ? undefined : record.pair ?? undefined,
      thumbprint: thumbprintOf(accountKey),
      failure,
      askAgainMs: record.claim === null ? Math.max(orderPollMs, waitMs) : orderPollMs,
    };
  }

  /** Why an ACME order failed. Certificates that no server has asked for recently are ignored. */
  failure(): string | undefined {
    const since = this.#ports.now() - 3 * failurePollMs;
    return this.#failures.values().find(({ askedAt }) => askedAt > since)?.text;
  }

  /**
   * Cancels this node's running ACME orders. If a quorum responds in time, the orders are also
   * marked as no longer in progress, so that another node can retry them.
   */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await within(Promise.all(this.#orders.values()), stopMsMax);
  }

  #dueInMs(record: OrderRecord, isRestart: boolean): number {
    const now = this.#ports.now();
    const validity = record.pair === null ? undefined : validityOf(record.pair.cert);
    const state = { ...record, validity, claimedAt: record.claim?.at ?? null };
    return Math.max(0, nextOrderTime(state, { now, isRestart }) - now);
  }

  async #order(order: AcmeOrder, { id, claimId }: { id: string; claimId: string }): Promise<void> {
    const { own, issue, now, log } = this.#ports;
    const { signal } = this.#stopping;
    let edit: (old?: OrderRecord) => OrderRecord;
    try {
      const pair = await issue({ ...order, kind: "acme" }, signal);
      validityOf(pair.cert); // An unreadable chain must not replace a working one.
      edit = () => ({ ...unordered, pair, finishedAt: now() });
    } catch (error) {
      const failure = printable(messageOf(error)).slice(0, failureCharactersMax);
      edit = (old = unordered) => {
        if (old.claim?.id !== claimId) return old;
        if (signal.aborted) return { ...old, claim: null };
        return { ...old, claim: null, failure, failures: old.failures + 1, finishedAt: now() };
      };
    }
    // Retry saving the result until a quorum is back: a new order would use up the CA's rate limit.
    do {
      try {
        return await own.change(orderRecords, { id, edit });
      } catch (error) {
        log.warn("certificate_not_stored", { error });
        await waitFor(saveRetryMs, signal);
      }
    } while (!signal.aborted);
  }

  async #fromPoolCa({ names, current }: CertificateRequest): Promise<CertificateStatus> {
    const { issue, now } = this.#ports;
    const { signal } = this.#stopping;
    const refused = names.find((name) => !isPrivateName(name));
    if (refused !== undefined) {
      const text = `Cannot issue a certificate for ${refused}: it is not a private name or address`;
      throw new SkyringError("bad_setting", text);
    }
    const ca = await this.#singleton(caRecords, () => issue({ kind: "ca" }, signal));
    const dueInMs = (chain: string) => {
      const validity = validityOf(chain);
      return validity.from > now() ? 0 : Math.max(0, renewalTime(validity) - now());
    };
    if (current?.endsWith(ca.cert) && dueInMs(current) > 0) return { askAgainMs: dueInMs(current) };
    const pair = await issue({ kind: "leaf", ca, names }, signal);
    return { pair, askAgainMs: dueInMs(pair.cert) };
  }

  /** Reads the only record of a kind, or creates it. If nodes race, all get the winner's value. */
  async #singleton<Value extends Record<string, unknown>>(
    kind: OwnKind<Value>,
    create: () => Value | Promise<Value>,
  ): Promise<Value> {
    const [{ own }, id] = [this.#ports, "current"];
    const stored = await own.get(kind, id);
    if (stored !== undefined) return stored.value;
    const created: Value = await create();
    let winner = created;
    await own.change(kind, { id, isLikelyNew: true, edit: (old) => winner = old ?? created });
    return winner;
  }
}

function createAccountKey(): { key: string } {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return { key: String(privateKey.export({ type: "pkcs8", format: "pem" })) };
}

/** Computes the account key's JWK thumbprint. RFC 7638 prescribes the fields and their order. */
function thumbprintOf(accountKey: string): string {
  const { crv, kty, x, y } = createPublicKey(accountKey).export({ format: "jwk" });
  return hashOf(JSON.stringify({ crv, kty, x, y }));
}
