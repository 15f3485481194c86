// Orders one certificate from an ACME CA (RFC 8555). Only issuer_worker.ts loads this file.

import acme from "acme-client";
import { messageOf } from "../../../../shared/base/errors.ts";
import type { TlsPair } from "./pem.ts";

/** The names to certify, the CA, and the pool's account at that CA. */
export interface AcmeOrder {
  readonly names: readonly string[];
  readonly directory: string;
  readonly email?: string | undefined;
  readonly accountKey: string;
}

/** Obtains a certificate with a new key. @throws with the CA's explanation */
export async function orderCertificate(order: AcmeOrder): Promise<TlsPair> {
  const { names, directory: directoryUrl, email, accountKey } = order;
  useFetch();
  const polling = { backoffMin: 500, backoffMax: 5_000, backoffAttempts: 20 };
  const client = new acme.Client({ directoryUrl, accountKey, ...polling });
  // Look up the ACME account first. Otherwise client.auto() sends an empty update for an existing
  // account, which strict CAs reject. A failed lookup is ignored: auto() then registers the
  // account, or reports why it cannot.
  const contact = email === undefined ? {} : { contact: [`mailto:${email}`] };
  await client.createAccount({ onlyReturnExisting: true, ...contact }).catch(() => undefined);
  const key = await acme.crypto.createPrivateEcdsaKey();
  const [, csr] = await acme.crypto.createCsr({ altNames: [...names] }, key);
  const cert = await client.auto({
    csr,
    ...email !== undefined && { email },
    termsOfServiceAgreed: true,
    challengePriority: ["http-01"],
    // Skip the challenge self-test: behind many routers, a machine cannot reach its public address.
    skipChallengeVerification: true,
    // These hooks do nothing, since servers derive challenge responses from the account thumbprint.
    challengeCreateFn: () => Promise.resolve(),
    challengeRemoveFn: () => Promise.resolve(),
  });
  return { cert, key: key.toString() };
}

/**
 * Replaces the library's HTTP transport, which cannot read a sandboxed node's proxy settings,
 * retries outside the pool's backoff, and loses the cause of a network error.
 */
function useFetch(): void {
  acme.axios.defaults.adapter = async (config) => {
    const { url = "", method = "GET", data: body } = config;
    const headers = config.headers.toJSON(true) as Record<string, string>;
    const response = await fetch(url, { method, headers, body }).catch((error) => {
      throw new Error(`cannot reach ${new URL(url).host}: ${messageOf(error.cause ?? error)}`);
    });
    const { status, statusText } = response;
    const data = await response.text();
    return { config, status, statusText, data, headers: Object.fromEntries(response.headers) };
  };
}
