// Asks a CA when to renew a certificate: ACME Renewal Information (ARI, RFC 9773).

import { Buffer } from "node:buffer";
import { AsnConvert } from "@peculiar/asn1-schema";
import { Certificate } from "@peculiar/asn1-x509";
import { AuthorityKeyIdentifierExtension, X509Certificate } from "@peculiar/x509";
import { parseRetryAfter, type Validity } from "../../../../shared/access/https/renewal.ts";

/** The CA's advice. It is empty if the CA does not offer ARI, or gives no usable response. */
export interface RenewalInfo {
  readonly window?: Validity | undefined;
  readonly checkAfterMs?: number | undefined;
}

const requestMsMax = 10_000;

/** The ARI identifier of a chain's leaf: its issuer's key ID, and its DER-encoded serial number. */
export function certificateId(chain: string): string {
  const leaf = new X509Certificate(chain);
  const keyId = leaf.getExtension(AuthorityKeyIdentifierExtension)?.keyId ?? "";
  const { serialNumber } = AsnConvert.parse(leaf.rawData, Certificate).tbsCertificate;
  return [Buffer.from(keyId, "hex"), Buffer.from(serialNumber)]
    .map((part) => part.toString("base64url")).join(".");
}

/** Ignores errors, because a certificate must be renewed even if the CA's ARI is unavailable. */
export async function fetchRenewalInfo(
  { directory, chain, now }: { directory: string; chain: string; now: number },
): Promise<RenewalInfo> {
  try {
    const signal = AbortSignal.timeout(requestMsMax);
    const { renewalInfo } = await (await fetch(directory, { signal })).json();
    if (typeof renewalInfo !== "string") return {};
    const url = `${renewalInfo.replace(/\/$/, "")}/${certificateId(chain)}`;
    const response = await fetch(url, { signal });
    const { suggestedWindow } = await response.json().catch(() => ({}));
    const [from, to] = [Date.parse(suggestedWindow?.start), Date.parse(suggestedWindow?.end)];
    return {
      window: response.ok && from < to ? { from, to } : undefined,
      checkAfterMs: parseRetryAfter(response.headers.get("retry-after"), now),
    };
  } catch {
    return {};
  }
}
