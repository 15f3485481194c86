import assert from "node:assert/strict";
import { isBusy } from "../../../../../../server/platform/net/dial_refusal.ts";
import { dialMember } from "../../../../../../server/platform/net/host/member_dial.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { until } from "../../../../../e2e/until.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";
import { withHosts } from "../test_hosts.ts";

simulatedTest("dialMember() tries other routes only while no handshake runs", async () => {
  for (const connects of [true, false]) {
    let others = 0;
    await dialMember({
      connectionsOf: () => [],
      relays: () => [],
      isLoopback: () => false,
      dial(_, { onHandshake, signal }) {
        onHandshake(connects);
        return waitFor(20_000, signal);
      },
      dialBeside: () => Promise.resolve(others++),
    }, {
      id: asNodeId("12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"),
      addresses: ["/ip4/127.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/2/ws"],
      signal: new AbortController().signal,
    });
    assert.equal(others, connects ? 0 : 1);
  }
});

Deno.test("a dial tells a peer that is too busy for a handshake from an absent one", () =>
  withHosts(async (make) => {
    const { host } = await make();
    await host.start();
    using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const address = `/ip4/127.0.0.1/tcp/${silent.addr.port}`;
    // On a starved machine, connecting can use up the dial's time.
    await until("a busy peer", () => host.dial(address).then(() => false, isBusy));
    silent.close();
    await assert.rejects(host.dial(address), { code: "unreachable" });
  }));
