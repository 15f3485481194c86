import assert from "node:assert/strict";
import { edgeConfigOf } from "../../../../../server/apps/edge/edge_settings.ts";
import { resolveConfig } from "../../../../../server/apps/launch/config.ts";

const edgeConfig = (args: string[], environment = {}) =>
  edgeConfigOf(resolveConfig({
    args,
    environment,
    userFolder: "/",
    home: "/",
    tildeFolder: () => "/",
    exists: () => false,
    readFile: () => undefined,
  }));
const token = `--token=${"t".repeat(32)}`;

Deno.test("an edge node refuses the flags that it would ignore, but no node's variables", () => {
  assert.throws(() => edgeConfig([token, "--https-lan"]), /--https-lan with an edge node: it/);
  assert.throws(() => edgeConfig(["--public"]), /--public with an edge node without --token/);
  assert.equal(edgeConfig([token, "--public"]).public, true);
  assert.equal(edgeConfig(["--port=8001"], { SKYRING_REPLICAS: "2" }).port, 8001);
});
