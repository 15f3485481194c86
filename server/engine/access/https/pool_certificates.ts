// Provides the HTTPS certificates of a pool's nodes and gateways, from secret records.
//
// Servers with the same public names share one ACME certificate, because CAs limit duplicates. The
// certificate's record also says which node is ordering it, and when a failed order may be retried.
// So only one node orders it at a time, and a restart reuses the issued certificate. The pool's own
// CA has no such limits, so each server gets its own certificate, and only the CA is stored.

import { createPublicKey, generateKeyPairSync } from "node:crypto";
import * as v from "valibot";
import {
  type certificateActionShape,
  type certificateAnswer,
  type certificateRequestShape,
  type certificatesAnswer,
  tlsPairShape,
} from "../../../../shared/api/certificate_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { nearExpiry, renewalTime, retryMsMax } from "../../../../shared/access/https/renewal.ts";
import { httpsFolder } from "../../../../shared/names/own_names.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Log } from "../../../platform/work/log.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { OwnKind, OwnRecords } from "../../files/own/own_records.ts";
import { hashOf } from "../auth/credentials.ts";
import type { AcmeOutcome } from "./acme_order.ts";
import type { issueInWorker } from "./issuer.ts";
import type { IssuerTask } from "./issuer_worker.ts";
import {
  type OrderRecord,
  orderRecords,
  planOrder,
  unordered,
  withAdvice,
  withOutcome,
  withRenewalForced,
} from "./order_record.ts";
import { domainsOf, parseChain, type TlsPair, validityOf } from "./pem.ts";
import { isPrivateName } from "./private_names.ts";

/** The names that a server needs, and the certificate that it has. */
export type CertificateRequest = Shaped<typeof certificateRequestShape>;
/** The reply to a certificate request: a newer certificate, if any, and when to ask again. */
export type CertificateStatus = Shaped<typeof certificateAnswer>;

interface Failure {
  readonly text: string;
  /** The certificate's expiry time, if it is near or past. */
  readonly endsAt: number | undefined;
  readonly askedAt: number;
}

interface CertificatePorts {
  readonly own: OwnRecords;
  readonly issue: typeof issueInWorker;
  readonly now: () => number;
  readonly log: Log;
}

/** The pool CA. */
export const caRecords = { folder: `${httpsFolder}ca/`, shape: tlsPairShape } as const;
/** The key of the ACME account. The CA may still know the account by one of `formerKeys`. */
export const accountRecords = {
  folder: `${httpsFolder}account/`,
  shape: v.object({ key: v.string(), formerKeys: v.optional(v.array(v.string())) }),
} as const;
const singletonId = "current";
const formerKeysMax = 20;
const orderPollMs = 1_000;
/**
 * How often a server asks for its certificate again after a failed ACME order. The node reports the
 * failure only as long as some server keeps asking.
 */
const failurePollMs = 60_000;
const saveRetryMs = 5_000;
const stopMsMax = 2_000;

/** The certificate service of one node. It does nothing until a server asks. */
export class PoolCertificates {
  readonly #ports: CertificatePorts;
  readonly #stopping = new AbortController();
  readonly #orders = new Map<string, Promise<void>>();
  readonly #failures = new Map<string, Failure>();
  #hasWarnedOfCa = false;

  constructor(ports: CertificatePorts) {
    this.#ports = ports;
  }

  /**
   * Returns a certificate's state. A due ACME order or ARI check begins in the background.
   * @throws {SkyringError} bad_setting for a name that the pool CA cannot sign; as OwnRecords
   */
  async request(request: CertificateRequest): Promise<CertificateStatus> {
    const { acme, names, current, isRestart = false } = request;
    if (acme === undefined) return await this.#fromPoolCa(request);
    const { own, now } = this.#ports;
    const { key: accountKey, formerKeys } = await this.#singleton(accountRecords, createAccountKey);
    const id = hashOf(JSON.stringify([acme.directory, ...names.toSorted()]));
    const dueInMs = (record: OrderRecord) => planOrder(record, now(), isRestart).dueAt - now();
    const isDue = (record: OrderRecord) => dueInMs(record) <= 0;
    let record = (await own.get(orderRecords, id))?.value ?? unordered;
    if (isDue(record) && !this.#orders.has(id)) {
      const claim = { id: crypto.randomUUID(), at: now() };
      const wanted = { request: { names: [...names], acme }, at: now() };
      const edit = (old = unordered) => record = isDue(old) ? { ...old, claim, wanted } : old;
      await own.change(orderRecords, { id, edit });
      if (record.claim?.id === claim.id) {
        const { orderAt, need, replaces } = planOrder({ ...record, claim: null }, now(), isRestart);
        const task: IssuerTask = record.pair !== null && orderAt > now()
          ? { kind: "check", ...acme, chain: record.pair.cert, now: now() }
          : { kind: "acme", ...acme, names, accountKey, formerKeys, need, replaces, now: now() };
        const running = this.#run(task, { id, claimId: claim.id });
        this.#orders.set(id, running.finally(() => this.#orders.delete(id)));
      }
    }
    const failure = record.failure ?? undefined;
    const endsAt = record.pair ? nearExpiry(validityOf(record.pair.cert), now()) : undefined;
    if (failure === undefined) this.#failures.delete(id);
    else this.#failures.set(id, { text: failure, endsAt, askedAt: now() });
    const waitMs = Math.min(dueInMs(record), failure ? failurePollMs : Infinity);
    return {
      pair: record.pair?.cert === current ? undefined : record.pair ?? undefined,
      thumbprint: thumbprintOf(accountKey),
      failure,
      askAgainMs: record.claim === null ? Math.max(orderPollMs, waitMs) : orderPollMs,
    };
  }

  /** Why an ACME order failed. Certificates that no server has asked for recently are ignored. */
  failure(): Failure | undefined {
    const since = this.#ports.now() - 3 * failurePollMs;
    return this.#failures.values().find(({ askedAt }) => askedAt > since);
  }

  /** Describes the certificates in use, without their keys. */
  async list(): Promise<Shaped<typeof certificatesAnswer>> {
    const { own, now } = this.#ports;
    const records = await Array.fromAsync(own.all(orderRecords, { fresh: true, tolerate: true }));
    const items = records.filter(({ value }) => this.#activeRequest(value)).map(({ value }) => ({
      names: value.pair ? domainsOf(value.pair.cert) : value.wanted?.request.names ?? [],
      expiresAt: value.pair && validityOf(value.pair.cert).to,
      isPending: value.claim !== null || value.finishedAt === 0 && (value.retryAt ?? 0) <= now(),
      failure: value.failure,
    }));
    const ca = (await own.get(caRecords, singletonId, { tolerate: true }))?.value;
    const root = ca && parseChain(ca.cert).at(-1);
    if (!ca || !root) return { items, ca: null };
    return { items, ca: { fingerprint: root.fingerprint256, isOutdated: isOutdated(ca) } };
  }

  /**
   * Starts renewing all ACME certificates with a new account key, or changes the pool CA.
   * @throws {SkyringError} conflict if the pool has no such certificate
   */
  async change({ action }: Shaped<typeof certificateActionShape>): Promise<void> {
    if (action === "renew") return await this.#renewAll();
    const [{ own }, id] = [this.#ports, singletonId];
    const old = (await own.get(caRecords, id))?.value;
    if (old === undefined) {
      throw new SkyringError("conflict", "Cannot change the pool CA: no server uses --https-lan");
    }
    const previous = action === "upgrade-ca" ? old : undefined;
    if (previous && !isOutdated(previous)) return;
    const change = await this.#issuePair({ kind: "ca", previous });
    // An upgrade must not bring back a key that was replaced in the meantime.
    await own.changeIf(caRecords, { id, change, test: (ca) => !previous || ca.cert === old.cert });
  }

  /**
   * Cancels this node's running ACME orders. If a quorum responds in time, the orders are also
   * marked as no longer in progress, so that another node can retry them.
   */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await within(Promise.all(this.#orders.values()), stopMsMax);
  }

  async #renewAll(): Promise<void> {
    const { own } = this.#ports;
    const records = await Array.fromAsync(own.all(orderRecords, { fresh: true, tolerate: true }));
    // Whoever has the account key could obtain further certificates, since servers answer every
    // challenge for that key.
    const { key } = createAccountKey();
    await own.changeIfThere(accountRecords, {
      id: singletonId,
      edit(old) {
        const formerKeys = [old.key, ...old.formerKeys ?? []].slice(0, formerKeysMax);
        return old.key === key ? old : { key, formerKeys };
      },
    });
    // Mark unused certificates too, because their server may only be offline.
    for (const { id } of records) {
      await own.changeIfThere(orderRecords, { id, edit: withRenewalForced });
    }
    const requests = records.flatMap(({ value }) => this.#activeRequest(value) ?? []);
    if (requests.length === 0) {
      const text = records.length === 0
        ? "Cannot renew: no server uses --https. Certificates for --https-lan renew automatically"
        : "Cannot renew: no server has used --https in the last day";
      throw new SkyringError("conflict", text);
    }
    for (const request of requests) await this.request(request);
  }

  /** The request for a certificate in use. Such a certificate is ordered or checked daily. */
  #activeRequest({ wanted, retryAt = 0 }: OrderRecord): CertificateRequest | undefined {
    const since = this.#ports.now() - retryMsMax - 5 * failurePollMs;
    return wanted && Math.max(wanted.at, retryAt) > since ? wanted.request : undefined;
  }

  async #issuePair(task: IssuerTask): Promise<TlsPair> {
    const { pair, failure } = await this.#ports.issue(task, this.#stopping.signal);
    if (pair === undefined) throw new Error(failure);
    return pair;
  }

  async #run(task: IssuerTask, { id, claimId }: { id: string; claimId: string }): Promise<void> {
    const { own, issue, now, log } = this.#ports;
    const { signal } = this.#stopping;
    let outcome: AcmeOutcome;
    try {
      outcome = await issue(task, signal);
      // An unreadable chain must not replace a working one.
      if (outcome.pair) validityOf(outcome.pair.cert);
    } catch (error) {
      outcome = task.kind === "acme"
        ? { failure: `${task.names.join(", ")}: ${messageOf(error)}` }
        : {};
    }
    const edit = (old = unordered): OrderRecord => {
      if (!outcome.pair && old.claim?.id !== claimId) return old;
      if (!outcome.pair && signal.aborted) return { ...old, claim: null };
      return (task.kind === "check" ? withAdvice : withOutcome)(old, outcome, now());
    };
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
    const { now, log } = this.#ports;
    const refused = names.find((name) => !isPrivateName(name));
    if (refused !== undefined) {
      const text = `Cannot issue a certificate for ${refused}: it is not a private name or address`;
      throw new SkyringError("bad_setting", text);
    }
    const ca = await this.#singleton(caRecords, () => this.#issuePair({ kind: "ca" }));
    // This is not a health problem, because scripts wait for the status `ok` after an upgrade.
    if (!this.#hasWarnedOfCa && isOutdated(ca)) {
      this.#hasWarnedOfCa = true;
      log.warn("pool_ca_outdated", {
        why: "Java and Android accept it for public sites; run `skyring certificate upgrade-ca`",
      });
    }
    const dueInMs = (chain: string) => {
      const validity = validityOf(chain);
      return validity.from > now() ? 0 : Math.max(0, renewalTime(validity) - now());
    };
    if (current?.endsWith(ca.cert) && dueInMs(current) > 0) return { askAgainMs: dueInMs(current) };
    const pair = await this.#issuePair({ kind: "leaf", ca, names });
    return { pair, askAgainMs: dueInMs(pair.cert) };
  }

  /** Reads the only record of a kind, or creates it. If nodes race, all get the winner's value. */
  async #singleton<Value extends Record<string, unknown>>(
    kind: OwnKind<Value>,
    create: () => Value | Promise<Value>,
  ): Promise<Value> {
    const [{ own }, id] = [this.#ports, singletonId];
    const stored = await own.get(kind, id);
    if (stored !== undefined) return stored.value;
    const created: Value = await create();
    let winner = created;
    await own.change(kind, { id, isLikelyNew: true, edit: (old) => winner = old ?? created });
    return winner;
  }
}

function isOutdated(ca: TlsPair): boolean {
  return parseChain(ca.cert).length === 1;
}

function createAccountKey(): Shaped<typeof accountRecords.shape> {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return { key: String(privateKey.export({ type: "pkcs8", format: "pem" })) };
}

/** Computes the account key's JWK thumbprint. RFC 7638 prescribes the fields and their order. */
function thumbprintOf(accountKey: string): string {
  const { crv, kty, x, y } = createPublicKey(accountKey).export({ format: "jwk" });
  return hashOf(JSON.stringify({ crv, kty, x, y }));
}
