// Gives a small content as many blocks as a huge file has.

import assert from "node:assert/strict";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { utf8Of } from "../../shared/base/bytes.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../shared/blocks/dag_builder.ts";
import { fetchWithToken } from "../http/token_fetch.ts";

/** Stores a content with one leaf for each text, without a name. @returns its CID */
export async function importLeaves(url: string, texts: readonly string[]): Promise<string> {
  const dag = createDagBuilder({ linksMax: 1_024, hash: hashBlock });
  const blocks = texts.flatMap((text) => {
    const bytes = utf8Of(text);
    const cid = cidOfDigest(hashBlock(bytes), "raw");
    return [{ cid, bytes }, ...dag.add({ cid, size: bytes.length })];
  });
  const { root, inner } = dag.finish();
  const distinct = new Map([...blocks, ...inner].map(({ cid, bytes }) => [cid, bytes]));
  const sections = [...distinct]
    .flatMap(([cid, bytes]) => [encodeCarSection(cid, bytes.length), bytes]);
  const body = Buffer.concat([encodeCarHeader(root), ...sections]);
  const response = await fetchWithToken(`${url}/api/cars`, { method: "POST", body });
  assert.ok(response.ok, await response.text());
  return root;
}
