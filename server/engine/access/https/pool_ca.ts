// Creates the pool CA, and signs server certificates. Only issuer_worker.ts loads this file.

import { isIP } from "node:net";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn from "@peculiar/asn1-x509";
import * as x509 from "@peculiar/x509";
import type { TlsPair } from "./pem.ts";
import { privateDomains, privateRanges } from "./private_names.ts";

const dayMs = 86_400_000;
/** The CA's lifetime is long, because a new CA would have to be installed on every device. */
const caDays = 20 * 365;
const leafDays = 90;
const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/**
 * Creates a CA that can sign only server certificates for private names. Java and Android ignore a
 * root's name constraints, so the root signs one constrained intermediate. The root's key is then
 * discarded.
 *
 * With `previous`, the intermediate takes over that CA's name and key. Server certificates then
 * verify against both roots, so devices can switch at any time.
 * @returns the intermediate followed by the root, and the intermediate's key
 */
export async function createCa(previous?: TlsPair): Promise<TlsPair> {
  const rootKeys = await crypto.subtle.generateKey(algorithm, false, ["sign", "verify"]);
  // Add a random suffix: trust stores look CAs up by name, so each pool's CA needs a unique name.
  const name = `CN=Skyring pool CA ${crypto.randomUUID().slice(0, 8)}`;
  const fields = commonFields(caDays);
  const root = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    keys: rootKeys,
    ...fields,
    extensions: await caExtensions(rootKeys.publicKey, 1),
  });
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const old = previous && new x509.X509Certificate(previous.cert);
  const publicKey = old?.publicKey ?? keys.publicKey;
  const intermediate = await x509.X509CertificateGenerator.create({
    subject: old?.subjectName ?? `${name} issuer`,
    issuer: root.subjectName,
    publicKey,
    signingKey: rootKeys.privateKey,
    ...fields,
    extensions: [
      ...await caExtensions(publicKey, 0),
      await x509.AuthorityKeyIdentifierExtension.create(rootKeys.publicKey),
    ],
  });
  const key = previous?.key ?? await exportKey(keys.privateKey);
  return { cert: `${intermediate}\n${root}\n`, key };
}

async function caExtensions(
  publicKey: CryptoKey | x509.PublicKey,
  pathLength: number,
): Promise<x509.Extension[]> {
  const permitted = [
    ...privateDomains.map((dNSName) => ({ dNSName })),
    ...privateRanges.map((iPAddress) => ({ iPAddress })),
  ].map((name) => new asn.GeneralSubtree({ base: new asn.GeneralName(name) }));
  const constraints = new asn.NameConstraints({
    permittedSubtrees: new asn.GeneralSubtrees(permitted),
  });
  return [
    new x509.BasicConstraintsExtension(true, pathLength, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.Extension(asn.id_ce_nameConstraints, true, AsnConvert.serialize(constraints)),
    await x509.SubjectKeyIdentifierExtension.create(publicKey),
  ];
}

/** Issues a server certificate with a new key. The returned chain ends with the CA. */
export async function signLeaf(ca: TlsPair, names: readonly string[]): Promise<TlsPair> {
  const issuer = new x509.X509Certificate(ca.cert);
  const caKey = x509.PemConverter.decodeFirst(ca.key);
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: "O=Skyring",
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey("pkcs8", caKey, algorithm, false, ["sign"]),
    ...commonFields(leafDays),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      // Apple's systems reject a server certificate without this extension.
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        names.map((value): x509.JsonGeneralName => ({
          type: isIP(value) === 0 ? "dns" : "ip",
          value,
        })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
  return { cert: `${certificate}\n${ca.cert}`, key: await exportKey(keys.privateKey) };
}

function commonFields(days: number) {
  return {
    signingAlgorithm: algorithm,
    // Backdated, so that a device with a slow clock accepts a new certificate.
    notBefore: new Date(Date.now() - dayMs),
    notAfter: new Date(Date.now() + days * dayMs),
  };
}

async function exportKey(key: CryptoKey): Promise<string> {
  return x509.PemConverter.encode(await crypto.subtle.exportKey("pkcs8", key), "PRIVATE KEY");
}
