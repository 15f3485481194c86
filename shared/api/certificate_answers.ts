// How a gateway asks a node for the HTTPS certificate that it serves, and how admins manage them.

import * as v from "valibot";
import { answer, count, text } from "./fields.ts";

/** The maximum number of names in one certificate, which is Let's Encrypt's limit. */
export const certificateNamesMax = 100;

/** A certificate chain and its private key, as PEM. */
export const tlsPairShape = v.object({ cert: text, key: text });

/** A server's request for its certificate. Without `acme`, the pool CA issues it. */
export const certificateRequestShape = v.object({
  names: v.pipe(
    v.array(v.pipe(text, v.regex(/^[a-z0-9.:-]{1,253}$/))),
    v.minLength(1),
    v.maxLength(certificateNamesMax),
  ),
  acme: v.optional(v.object({
    directory: v.pipe(text, v.regex(/^https:\/\/\S+$/)),
    email: v.optional(text),
  })),
  current: v.optional(v.pipe(text, v.description("The chain that is in use for these names"))),
  isRestart: v.optional(v.boolean()),
});

/**
 * A node's response to a certificate request. It includes `pair`, the certificate and private key,
 * only if the requesting server should replace the certificate that it currently serves.
 */
export const certificateAnswer = answer(
  "Certificate",
  v.object({
    pair: v.optional(tlsPairShape),
    thumbprint: v.optional(v.pipe(text, v.description("Of the pool's ACME account key"))),
    failure: v.optional(v.pipe(text, v.description("Why the last order failed"))),
    askAgainMs: count,
  }),
);

/** An admin's change. `upgrade-ca` keeps the trust of devices, and `replace-ca` does not. */
export const certificateActionShape = v.object({
  action: v.picklist(["renew", "upgrade-ca", "replace-ca"]),
});

/** The ACME certificates that servers have used in the last day, and the pool CA. */
export const certificatesAnswer = answer(
  "Certificates",
  v.object({
    items: v.array(v.object({
      names: v.array(text),
      expiresAt: v.nullable(count),
      isPending: v.boolean(),
      failure: v.nullable(text),
    })),
    ca: v.nullable(v.object({ fingerprint: text, isOutdated: v.boolean() })),
  }),
);
