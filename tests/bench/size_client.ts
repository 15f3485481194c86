// A lean S3 client: one kept connection, and signed addresses.

import { connectLean, type LeanClient } from "./lean_client.ts";
import { presigned } from "./s3_rates.ts";

/** One kept connection to the S3 front of a node. */
export type S3Connection = LeanClient;

/** Connects to a node. Each path is signed with `key`. */
export async function connectS3(
  url: string,
  key: { readonly id: string; readonly secret: string },
): Promise<S3Connection> {
  const client = await connectLean(url, "");
  return {
    ask: (method, path, body) => client.ask(method, presigned(key, { method, url, path }), body),
    close: () => client.close(),
  };
}
