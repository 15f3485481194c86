import assert from "node:assert/strict";
import { asCid, type NodeId } from "../../../../../../shared/base/ids.ts";
import { strangerQuestionBytesMax } from "../../../../../../shared/base/connection_limits.ts";
import { makeRawPeer, rawDial, record } from "../raw_peer.ts";
import { addressOf, until, withHosts } from "../test_hosts.ts";
import { untilMsMax } from "../../../../../e2e/until.ts";

const root = asCid("bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy");

Deno.test("publish() reaches the members that subscribed", () =>
  withHosts(async (make) => {
    const [a, b] = [await make({ secrets: ["s"] }), await make({ secrets: ["s"] })];
    const heard: { text: string; from: NodeId }[] = [];
    b.host.gossip.subscribe(
      "digests",
      (message, from) => heard.push({ text: new TextDecoder().decode(message), from }),
    );
    a.host.gossip.subscribe("digests", () => {});
    await a.host.start();
    await b.host.start();
    await a.host.dial(addressOf(b.host));
    // The first messages are lost until the mesh has formed, so they are repeated.
    const endMs = performance.now() + untilMsMax;
    while (heard.length === 0 && performance.now() < endMs) {
      await a.host.gossip.publish("digests", new TextEncoder().encode(`n${endMs}`));
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    assert.deepEqual(heard[0], { text: `n${endMs}`, from: a.host.self });
  }));

Deno.test("a peer outside the group finds the provider of a public root", () =>
  withHosts(async (make) => {
    const node = { secrets: ["s"], public: true };
    const [a, b, outsider] = [
      await make(node),
      await make(node),
      await make({ group: "elsewhere", public: true }),
    ];
    for (const { host } of [a, b, outsider]) await host.start();
    await a.host.dial(addressOf(b.host));
    await outsider.host.dial(addressOf(b.host));
    const signal = AbortSignal.timeout(60_000);
    const found: NodeId[] = [];
    while (found.length === 0 && !signal.aborted) {
      await a.host.providers.provide(root, signal);
      for await (const each of outsider.host.providers.findProviders(root, { signal, limit: 1 })) {
        found.push(each.id);
        assert.ok(each.addresses.some((address) => address.includes("/tcp/")));
      }
    }
    assert.deepEqual(found, [a.host.self]);
  }));

Deno.test("a stranger asks the DHT of a public node short questions only", () =>
  withHosts(async (make) => {
    const { host } = await make({ secrets: ["s"], public: true });
    await host.start();
    const peer = await makeRawPeer();
    try {
      const connection = await rawDial(peer, addressOf(host));
      const ping = new Uint8Array([2, 8, 5]);
      const ask = async (question: Uint8Array) => {
        const stream = await connection.newStream("/skyring/kad/1.0.0");
        const seen = record(stream);
        stream.send(question);
        await until(() => seen.bytes().length > 0 || stream.status !== "open", { what: "an end" });
        const answered = seen.bytes().length > 0;
        stream.abort(new Error("asked"));
        return answered;
      };
      assert.equal(await ask(ping), true);
      assert.equal(await ask(new Uint8Array(strangerQuestionBytesMax + 1).fill(0xff)), false);
    } finally {
      await peer.stop();
    }
  }));

Deno.test("members of a group tell one another who provides a root, and nobody announces it", () =>
  withHosts(async (make) => {
    const secrets = ["s"];
    const [a, b, c] = [
      await make({ secrets }),
      await make({ secrets }),
      await make({ secrets, holds: (cid) => cid === root }),
    ];
    for (const { host } of [a, b, c]) await host.start();
    // a does not know c: b does.
    await a.host.dial(addressOf(b.host));
    await c.host.dial(addressOf(b.host));
    const signal = AbortSignal.timeout(60_000);
    const found: NodeId[] = [];
    while (found.length === 0 && !signal.aborted) {
      for await (const each of a.host.providers.findProviders(root, { signal, limit: 3 })) {
        found.push(each.id);
      }
    }
    assert.deepEqual(found, [c.host.self]);
  }));

Deno.test("a member that has moved is found at the address that another member knows", () =>
  withHosts(async (make) => {
    const secrets = ["s"];
    const [a, b, moved] = [
      await make({ secrets }),
      await make({ secrets }),
      await make({ secrets }),
    ];
    for (const { host } of [a, b, moved]) await host.start();
    await a.host.dial(addressOf(b.host));
    await moved.host.dial(addressOf(b.host));
    a.host.keep(moved.host.self, ["/ip4/127.0.0.1/tcp/9"]);
    const isFound = () => a.host.connected().includes(moved.host.self);
    await until(isFound, { what: "a reaches who has moved" });
  }));

Deno.test("nodes of one group find each other by mDNS, and no others", () =>
  withHosts(async (make) => {
    const [group, secrets] = [`g${crypto.randomUUID()}`, ["s"]];
    const [a, b, other] = [
      await make({ group, mdns: true, secrets }),
      await make({ group, mdns: true, secrets }),
      await make({ mdns: true, secrets }),
    ];
    const found = new Map<NodeId, readonly string[]>();
    a.host.onDiscovered(({ id, addresses }) => found.set(id, addresses));
    for (const { host } of [a, b, other]) await host.start();
    await until(() => found.has(b.host.self), { what: "a found b" });
    assert.deepEqual([...found.keys()], [b.host.self]);
    assert.deepEqual(found.get(b.host.self), b.host.addresses());
  }));
