// A pool CA in the format of 0.7.0: a constrained root that signs server certificates itself.

import * as x509 from "@peculiar/x509";
import type { TlsPair } from "../../../../../../server/engine/access/https/pem.ts";
import { createCa } from "../../../../../../server/engine/access/https/pool_ca.ts";

/** Self-signs a new intermediate, which has the same extensions as such a root. */
export async function createOldCa(): Promise<TlsPair> {
  const { cert, key } = await createCa();
  const { subject, publicKey, notBefore, notAfter, extensions } = new x509.X509Certificate(cert);
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const der = x509.PemConverter.decodeFirst(key);
  const root = await x509.X509CertificateGenerator.create({
    subject,
    issuer: subject,
    publicKey,
    notBefore,
    notAfter,
    signingAlgorithm,
    signingKey: await crypto.subtle.importKey("pkcs8", der, signingAlgorithm, false, ["sign"]),
    extensions: extensions.filter((one) => !(one instanceof x509.AuthorityKeyIdentifierExtension)),
  });
  return { cert: `${root}\n`, key };
}
