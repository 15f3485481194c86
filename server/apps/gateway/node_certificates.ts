// Requests a gateway's HTTPS certificate from the first node that can provide it.

import * as v from "valibot";
import { certificateAnswer } from "../../../shared/api/certificate_answers.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type {
  CertificateRequest,
  CertificateStatus,
} from "../../engine/access/https/pool_certificates.ts";
import type { NodeSet } from "./node_set.ts";

const requestMsMax = 30_000;

/** Tries each node once. @throws {SkyringError} not_ready, with the last node's reason */
export async function requestCertificate(
  request: CertificateRequest,
  { nodes, signal }: { readonly nodes: NodeSet; readonly signal: AbortSignal },
): Promise<CertificateStatus> {
  let reason = "no node is responding";
  for (const node of nodes.candidates({ spread: false })) {
    try {
      const response = await fetch(`${node.base}/api/certificates`, {
        method: "POST",
        headers: { authorization: `Bearer ${nodes.token}`, "content-type": "application/json" },
        body: JSON.stringify(request),
        redirect: "error",
        signal: AbortSignal.any([signal, AbortSignal.timeout(requestMsMax)]),
      });
      const body = await response.json();
      if (response.ok) return v.parse(certificateAnswer, body);
      reason = String(body.detail);
    } catch (error) {
      reason = messageOf(error);
    }
  }
  throw new SkyringError("not_ready", `Cannot request a certificate: ${reason}`);
}
