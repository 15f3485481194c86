// The thread that issues one certificate. It isolates large libraries that a node needs only every
// few weeks, and lets the node cancel an ACME order by terminating the thread.

import { messageOf } from "../../../../shared/base/errors.ts";
import { threadMain } from "../../../platform/work/thread.ts";
import { type AcmeOrder, type AcmeOutcome, orderCertificate } from "./acme_order.ts";
import type { TlsPair } from "./pem.ts";
import { createCa, signLeaf } from "./pool_ca.ts";
import { fetchRenewalInfo } from "./renewal_info.ts";

/** The kind of certificate to issue, or an ARI check. */
export type IssuerTask =
  | { readonly kind: "ca"; readonly previous?: TlsPair | undefined }
  | { readonly kind: "check" } & Parameters<typeof fetchRenewalInfo>[0]
  | { readonly kind: "leaf"; readonly ca: TlsPair; readonly names: readonly string[] }
  | { readonly kind: "acme" } & AcmeOrder;

threadMain((scope) => {
  scope.onmessage = async ({ data }: MessageEvent<IssuerTask>) =>
    scope.postMessage(await run(data).catch((error) => ({ failure: messageOf(error) })));
});

async function run(task: IssuerTask): Promise<AcmeOutcome> {
  if (task.kind === "acme") return await orderCertificate(task);
  if (task.kind === "check") return await fetchRenewalInfo(task);
  if (task.kind === "ca") return { pair: await createCa(task.previous) };
  return { pair: await signLeaf(task.ca, task.names) };
}
