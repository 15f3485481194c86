// The thread that issues one certificate. It isolates large libraries that a node needs only every
// few weeks, and lets the node cancel an ACME order by terminating the thread.

import { messageOf } from "../../../../shared/base/errors.ts";
import { threadMain } from "../../../platform/work/thread.ts";
import { type AcmeOrder, orderCertificate } from "./acme_order.ts";
import type { TlsPair } from "./pem.ts";
import { createCa, signLeaf } from "./pool_ca.ts";

/** The kind of certificate to issue. */
export type IssuerTask =
  | { readonly kind: "ca" }
  | { readonly kind: "leaf"; readonly ca: TlsPair; readonly names: readonly string[] }
  | { readonly kind: "acme" } & AcmeOrder;

/** The new certificate, or the reason why there is none. */
export type IssuerResult = TlsPair | { readonly failure: string };

threadMain((scope) => {
  scope.onmessage = async ({ data }: MessageEvent<IssuerTask>) =>
    scope.postMessage(await run(data).catch((error) => ({ failure: messageOf(error) })));
});

function run(task: IssuerTask): Promise<TlsPair> {
  if (task.kind === "acme") return orderCertificate(task);
  return task.kind === "ca" ? createCa() : signLeaf(task.ca, task.names);
}
