// Reads certificate chains and keys in PEM format.

import { X509Certificate } from "node:crypto";
import type { tlsPairShape } from "../../../../shared/api/certificate_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { Validity } from "../../../../shared/access/https/renewal.ts";

/** A certificate chain and its private key, as PEM. */
export type TlsPair = Shaped<typeof tlsPairShape>;

/** Parses a chain, leaf first. @throws if it is empty, or a certificate is damaged */
export function parseChain(chain: string): [X509Certificate, ...X509Certificate[]] {
  const [leaf = "", ...issuers] = pemBlocks(chain, /^CERTIFICATE$/);
  return [new X509Certificate(leaf), ...issuers.map((issuer) => new X509Certificate(issuer))];
}

/** The period in which a certificate, or the leaf of a chain, is valid. @throws as parseChain() */
export function validityOf(certificate: X509Certificate | string): Validity {
  const leaf = typeof certificate === "string" ? parseChain(certificate)[0] : certificate;
  return { from: Date.parse(leaf.validFrom), to: Date.parse(leaf.validTo) };
}

/** The DNS names of a chain's leaf. @throws as parseChain() */
export function domainsOf(chain: string): string[] {
  return parseChain(chain)[0].subjectAltName?.match(/(?<=DNS:)[^,]+/g) ?? [];
}

/**
 * Extracts and normalizes the blocks with a matching label; a truncated block becomes "". TLS
 * accepts comments, other blocks and lines of any length, but the parsers of node:crypto do not.
 */
export function pemBlocks(text: string, wanted: RegExp): string[] {
  const blocks = text.matchAll(/-----BEGIN ([A-Z ]+)-----([^-]*)(-----END )?/g);
  return [...blocks].filter(([, label = ""]) => wanted.test(label)).map(([, label, body, end]) => {
    const lines = body?.replace(/\s/g, "").replace(/.{1,64}/g, "$&\n");
    return end === undefined ? "" : `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
  });
}
