// Orders one certificate from an ACME CA (RFC 8555). Only issuer_worker.ts loads this file.

import acme, { type Authorization, type Client, type Order } from "acme-client";
import { acceptsSubset, type OrderNeed } from "../../../../shared/access/https/renewal.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import { type Refusals, useFetch } from "./acme_transport.ts";
import type { TlsPair } from "./pem.ts";
import { certificateId, fetchRenewalInfo, type RenewalInfo } from "./renewal_info.ts";

/** The names to certify, the CA, and the pool's account at that CA. */
export interface AcmeOrder {
  readonly names: readonly string[];
  readonly directory: string;
  readonly email?: string | undefined;
  readonly accountKey: string;
  /** The keys that `accountKey` has replaced, newest first. */
  readonly formerKeys?: readonly string[] | undefined;
  readonly need: OrderNeed;
  /** The current chain, if the CA offers ARI. Naming it exempts the order from rate limits. */
  readonly replaces?: string | undefined;
  readonly now: number;
}

/** The result of an order. It has both `pair` and `failure` if some names were left out. */
export interface AcmeOutcome extends RenewalInfo {
  readonly pair?: TlsPair | undefined;
  readonly failure?: string | undefined;
  readonly retryAfterMs?: number | undefined;
}

interface Attempt extends AcmeOrder {
  readonly client: Client;
  readonly refusals: Readonly<Refusals>;
  /** Collects the reason for each name that the CA does not certify. */
  readonly failed: Map<string, string>;
}

/** Obtains a certificate with a new key. Names that fail are left out, if `need` allows that. */
export async function orderCertificate(order: AcmeOrder): Promise<AcmeOutcome> {
  const { directory, email, accountKey, need, now } = order;
  const refusals = useFetch(now);
  const polling = { backoffMin: 500, backoffMax: 5_000, backoffAttempts: 20 };
  const client = new acme.Client({ directoryUrl: directory, accountKey, ...polling });
  const failed = new Map<string, string>();
  let { names } = order;
  let pair: TlsPair | undefined;
  try {
    const contact = email === undefined ? {} : { contact: [`mailto:${email}`] };
    await findAccount(client, contact)
      .catch(() => changeAccountKey(order).then(() => findAccount(client, contact)))
      .catch(() => client.createAccount({ termsOfServiceAgreed: true, ...contact }));
    do {
      pair = await attemptOrder({ ...order, names, client, refusals, failed });
      names = names.filter((name) => !failed.has(name));
    } while (pair === undefined && acceptsSubset(names, need));
  } catch (error) {
    failed.set(names.join(", "), messageOf(error));
  }
  return {
    ...pair && { pair, ...await fetchRenewalInfo({ directory, chain: pair.cert, now }) },
    failure: [...failed].map(([name, why]) => `${name}: ${why}`).join("; ") || undefined,
    retryAfterMs: pair ? undefined : refusals.retryAfterMs,
  };
}

/** Registering an existing account makes the library send an empty update, which CAs may reject. */
async function findAccount(client: Client, contact: { contact?: string[] } = {}): Promise<void> {
  await client.createAccount({ onlyReturnExisting: true, ...contact })
    .catch(() => client.getAccountUrl()); // Only the update failed, unless this throws.
}

/**
 * Changes the key of the former account, so that the old key loses the names that the CA has
 * already validated. Source: RFC 8555, 7.3.5
 */
async function changeAccountKey({ directory, accountKey, formerKeys }: AcmeOrder): Promise<void> {
  // The CA has never seen a key that was replaced while the CA was unreachable.
  const former = await Promise.any((formerKeys ?? []).map(async (key) => {
    const client = new acme.Client({ directoryUrl: directory, accountKey: key });
    await findAccount(client);
    return client;
  }));
  await former.updateAccountKey(accountKey);
}

/** Orders a certificate, or returns undefined after adding a rejected name to `failed`. */
async function attemptOrder(attempt: Attempt): Promise<TlsPair | undefined> {
  const { client, names, refusals, failed } = attempt;
  const earlierProblem = refusals.problem;
  try {
    const order = await createOrder(attempt);
    await Promise.all(
      (await client.getAuthorizations(order)).map((one) =>
        validate(client, one).catch((error) => failed.set(one.identifier.value, messageOf(error)))
      ),
    );
    if (names.some((name) => failed.has(name))) return undefined;
    const key = await acme.crypto.createPrivateEcdsaKey();
    const [, csr] = await acme.crypto.createCsr({ altNames: [...names] }, key);
    const cert = await client.getCertificate(await client.finalizeOrder(order, csr));
    return { cert, key: key.toString() };
  } catch (error) {
    // A CA refuses the whole order for one forbidden or paused name. Not all CAs list that name in
    // `subproblems`, so search the whole response.
    const words = refusals.problem.split(/\.?[^\w.-]+/);
    const blamed = names.filter((name) => words.includes(name));
    if (blamed.length === 0 || refusals.problem === earlierProblem) throw error;
    for (const name of blamed) failed.set(name, messageOf(error));
    return undefined;
  }
}

function createOrder({ client, names, replaces }: Attempt): Promise<Order> {
  const plain = { identifiers: names.map((value) => ({ type: "dns", value })) };
  if (replaces === undefined) return client.createOrder(plain);
  const renewal = { ...plain, replaces: certificateId(replaces) };
  // The CA refuses `replaces` if an interrupted order has already used it.
  return client.createOrder(renewal).catch(() => client.createOrder(plain));
}

/** Nothing needs preparing, since servers derive challenge responses from the account key. */
async function validate(client: Client, authorization: Authorization): Promise<void> {
  if (authorization.status === "valid") return;
  const challenge = authorization.challenges.find(({ type }) => type === "http-01");
  if (challenge === undefined) throw new Error("the CA offers no HTTP-01 challenge");
  await client.completeChallenge(challenge);
  await client.waitForValidStatus(challenge);
}
