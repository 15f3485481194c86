// Data that needs a feature added in 0.5.0: restricted keys and two-character names.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { post, put, type Thing } from "./stored_things.ts";

/** A user with a two-character name keeps an append-only key, with the same permissions. */
export const restrictedKey: Thing = async ({ pool }) => {
  const node = pool.node(0);
  await post(node, "/api/users", { name: "jo" });
  for (const name of ["jo/log/a", "jo/private"]) await put(node, `/api/files/${name}`, name);
  const grants = [{ prefix: "jo/log/", actions: ["list", "read", "create"] }];
  const { secret } = await post(node, "/api/users/jo/keys", { label: "logger", grants });
  return async ({ pool }) => {
    const asJo = asking(pool.node(1).url, { authorization: `Bearer ${secret}` });
    await until("the key", async () => (await asJo("GET /api/files/jo/log/a")).status === 200);
    assert.equal((await asJo("PUT /api/files/jo/log/b", { body: "new" })).status, 201);
    assert.equal((await asJo("PUT /api/files/jo/log/a", { body: "new" })).status, 403);
    assert.equal((await asJo("DELETE /api/files/jo/log/a")).status, 403);
    assert.equal((await asJo("GET /api/files/jo/private")).status, 403);
  };
};
