// Connects a node's HTTPS certificate with the pool's records and the health report.

import { reportedFailureCharactersMax } from "../../../shared/cluster/membership/node_report.ts";
import { httpsFolder } from "../../../shared/names/own_names.ts";
import { issueInWorker } from "../../engine/access/https/issuer.ts";
import { PoolCertificates } from "../../engine/access/https/pool_certificates.ts";
import type { CommonParts } from "./engine_parts.ts";
import type { NodeEngines } from "./node_engines.ts";

type HttpsParts = Pick<CommonParts, "network" | "log"> & { readonly engines: NodeEngines };

/** Creates the certificate service. Every node has one, because a gateway may ask any node. */
export function makeCertificates({ engines: { own }, network, log }: HttpsParts): PoolCertificates {
  const certificates = new PoolCertificates({ own, log, issue: issueInWorker, now: Date.now });
  const [fromFiles, managed] = [network.http.certificate, network.http.https?.certificate];
  network.report.add(() => ({
    certificateEndsAt: (fromFiles ?? managed)?.nearEnd(Date.now()) ??
      certificates.failure()?.endsAt,
    certificateUnusable: fromFiles?.isUnusable || undefined,
    certificateFailure: (managed?.failure ?? certificates.failure()?.text)
      ?.slice(0, reportedFailureCharactersMax),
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
  const managed = network.http.https?.certificate;
  if (managed !== undefined) {
    managed.start((request) => certificates.request(request));
    // Recheck the certificate when the pool's HTTPS records change: another node may have renewed
    // it, or a merge of pools may have replaced the CA.
    engines.catalog.onChange((changes) => {
      if (changes.some(({ entry }) => entry.key.name.startsWith(httpsFolder))) managed.wake();
    });
  }
  return () => {
    managed?.stop();
    return certificates.stop();
  };
}
