// Makes the certificate with which a node proves itself on its TLS connections. It is new at each
// start and signs itself. Other nodes get it over libp2p, which has checked the peer, and trust
// nothing else.
//
// It writes the DER itself, and parses nothing. Loading `@peculiar/x509` would cost each node about
// 0.2 s and 7 MiB, and `@peculiar/asn1-x509` alone 0.1 s and 3 MiB.
//
// Source: RFC 5280, section 4.1; RFC 5758, section 3.2; X.690 for the encoding.

import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import { joined } from "../../../../shared/base/bytes.ts";

/** The host name in every certificate; it is no address. */
export const certificateName = "skyring";

/** A certificate and its private key, both as PEM. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

const tag = { integer: 2, bits: 3, bytes: 4, id: 6, text: 12, year2: 23, year4: 24, list: 48 };
const setOf = 0x31;
const field = (index: number) => 0xa0 + index;
const dnsName = 0x82;

const ecdsaWithSha256 = value(tag.list, value(tag.id, hex("2a8648ce3d040302")));
const commonName = value(tag.id, hex("550403"));
const alternativeName = value(tag.id, hex("551d11"));
const version3 = value(field(0), value(tag.integer, hex("02")));
const always = value(
  tag.list,
  value(tag.year2, text("000101000000Z")),
  value(tag.year4, text("99991231235959Z")),
);

/** A new key with its certificate. @throws never */
export async function makeCertificate(): Promise<Certificate> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const name = value(
    tag.list,
    value(setOf, value(tag.list, commonName, value(tag.text, text(certificateName)))),
  );
  const names = value(tag.list, value(dnsName, text(certificateName)));
  const body = value(
    tag.list,
    version3,
    integer(crypto.getRandomValues(new Uint8Array(16))),
    ecdsaWithSha256,
    name,
    always,
    name,
    new Uint8Array(await crypto.subtle.exportKey("spki", keys.publicKey)),
    value(field(3), value(tag.list, value(tag.list, alternativeName, value(tag.bytes, names)))),
  );
  const signed = new Uint8Array(await crypto.subtle.sign(algorithm, keys.privateKey, body));
  const half = signed.length / 2;
  const signature = value(
    tag.list,
    integer(signed.subarray(0, half)),
    integer(signed.subarray(half)),
  );
  const cert = value(tag.list, body, ecdsaWithSha256, value(tag.bits, hex("00"), signature));
  const key = new Uint8Array(await crypto.subtle.exportKey("pkcs8", keys.privateKey));
  return { cert: pem("CERTIFICATE", cert), key: pem("PRIVATE KEY", key) };
}

/** One value in DER: its tag, its length, and its parts one after another. */
function value(tagByte: number, ...parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = parts.reduce((sum, part) => sum + part.length, 0);
  const size = bytes < 128
    ? [bytes]
    : bytes < 256
    ? [0x81, bytes]
    : [0x82, bytes >> 8, bytes & 255];
  return joined([Uint8Array.of(tagByte, ...size), ...parts]);
}

/** A positive whole number, without needless zeros in front. */
function integer(bytes: Uint8Array): Uint8Array {
  const start = bytes.findIndex((byte) => byte !== 0);
  const digits = bytes.subarray(start < 0 ? bytes.length - 1 : start);
  const isNegative = (digits[0] ?? 0) >= 128;
  return value(tag.integer, hex(isNegative ? "00" : ""), digits);
}

function pem(label: string, bytes: Uint8Array): string {
  const lines = toString(bytes, "base64pad").replace(/.{64}/g, "$&\n");
  return `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n`;
}

function hex(digits: string): Uint8Array {
  return fromString(digits, "hex");
}

function text(ascii: string): Uint8Array {
  return fromString(ascii, "ascii");
}
