import assert from "node:assert/strict";
import { judgeClock } from "../../../../../../server/apps/cli/verbs/doctor_verb.ts";
import {
  examinePool,
  findingsOf,
  peerPortOf,
} from "../../../../../../server/engine/upkeep/health/findings.ts";
import { healthOf } from "../../../../../../shared/upkeep/health/health.ts";
import { type Changes, MiB, poolOf } from "../../../../shared/upkeep/health/sample_pool.ts";

const at = Date.UTC(2026, 0, 2, 3, 4, 5);
const date = new Date(at).toUTCString();

Deno.test("judgeClock() allows for whole seconds and the time of the request", () => {
  assert.equal(judgeClock(date, { from: at + 900, to: at + 950 }).state, "good");
  assert.equal(judgeClock(date, { from: at - 8_000, to: at + 10 }).state, "good");
  assert.equal(judgeClock(date, { from: at + 9_000, to: at + 9_010 }).state, "bad");
  assert.equal(judgeClock(date, { from: at - 9_000, to: at - 8_000 }).state, "bad");
  assert.equal(judgeClock(null, { from: at, to: at }).state, "warning");
});

Deno.test("findingsOf() calls a fault bad, a small pool a warning, and nothing unknown good", () => {
  const states = (names: string, changes: Changes = {}) =>
    findingsOf(healthOf(poolOf(names, changes)), 3).map(({ what, state }) => `${what} ${state}`)
      .join(", ");
  assert.equal(states("a b c"), "writing good, members good, copies good, space good");
  assert.equal(
    states("a b", { of: { a: { used: 290 * MiB } } }),
    "members good, space bad, copies warning",
  );
  assert.equal(
    states("a b c", { of: { c: { state: "dead" } } }),
    "writing good, space good, members bad",
  );
  assert.equal(states("a b c", { settled: false }), "health warning");
});

Deno.test("peerPortOf() is the TCP port beside the HTTP address", () => {
  const addresses = [
    ...["/ip4/10.0.0.2/tcp/10090/p2p/x", "/ip4/10.0.0.2/tcp/8080/ws/p2p/x"],
    ...["/ip6/fd00::2/tcp/10091/p2p/x", "/ip6/fd00::2/tcp/8080/ws/p2p/x"],
  ];
  const port = (http: string | null) => peerPortOf({ http, addresses })?.port;
  assert.equal(port("http://10.0.0.2:8080"), 10_090);
  assert.equal(port("http://[fd00::2]:8080"), 10_091);
  assert.equal(port("https://files.example.org"), 10_090);
  assert.equal(peerPortOf({ http: null, addresses: [] }), undefined);
});

Deno.test("examinePool() does not ask for the HTTP port of a node in another home", async () => {
  const member = { id: "b", name: "b", state: "alive", version: "1", addresses: [] } as const;
  const findings = await examinePool(healthOf(poolOf("a b c")), {
    members: [{ ...member, http: "http://127.0.0.1:1" }],
    peers: [{ id: "b", address: "/ip4/11.0.0.3/tcp/40000" }],
  });
  assert.deepEqual(findings.at(-1), {
    what: "reach b",
    state: "good",
    found: "connected at 11.0.0.3",
  });
});
