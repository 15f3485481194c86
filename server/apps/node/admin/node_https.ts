// Connects a node's HTTPS certificate with the pool's records and the health report.

import { reportedFailureCharactersMax } from "../../../../shared/cluster/membership/node_report.ts";
import { httpsFolder } from "../../../../shared/names/own_names.ts";
import { certificatesOf } from "../../../api/http/managed_https.ts";
import { issueInWorker } from "../../../engine/access/https/issuer.ts";
import { PoolCertificates } from "../../../engine/access/https/pool_certificates.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeEngines } from "../engines/node_engines.ts";

type HttpsParts = Pick<CommonParts, "network" | "log"> & { readonly engines: NodeEngines };

/** Creates the certificate service. Every node has one, because a gateway may ask any node. */
export function makeCertificates({ engines: { own }, network, log }: HttpsParts): PoolCertificates {
  const certificates = new PoolCertificates({ own, log, issue: issueInWorker, now: Date.now });
  const [fromFiles, managed] = [network.http.certificate, certificatesOf(network.http.https)];
  const { publicUrl, lanCertificate } = network.http.https ?? {};
  network.report.add(() => ({
    certificateEndsAt:
      [fromFiles, ...managed].map((one) => one?.nearEnd(Date.now())).find(Boolean) ??
        certificates.failure()?.endsAt,
    certificateUnusable: fromFiles?.isUnusable || undefined,
    certificateFailure:
      (managed.find(({ failure }) => failure)?.failure ?? certificates.failure()?.text)
        ?.slice(0, reportedFailureCharactersMax),
    httpsOnly: publicUrl === undefined ? undefined : lanCertificate ? "lan" : "public",
  }));
  return certificates;
}

/**
 * Starts renewing the node's own certificate.
 * @returns a function that stops both the renewal and the node's certificate service
 */
export function startHttps(
  { engines, network, certificates }: HttpsParts & { readonly certificates: PoolCertificates },
): () => Promise<void> {
  const own = certificatesOf(network.http.https);
  for (const managed of own) {
    managed.start((request) => certificates.request(request));
    // Recheck the certificate when the pool's HTTPS records change: another node may have renewed
    // it, or a merge of pools may have replaced the CA.
    engines.catalog.onChange((changes) => {
      if (changes.some(({ entry }) => entry.key.name.startsWith(httpsFolder))) managed.wake();
    });
  }
  return () => {
    for (const managed of own) managed.stop();
    return certificates.stop();
  };
}
