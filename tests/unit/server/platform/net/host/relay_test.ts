import assert from "node:assert/strict";
import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { multiaddr } from "@multiformats/multiaddr";
import {
  isLoopbackAddress,
  relayOf,
} from "../../../../../../server/platform/net/addresses/address.ts";
import { MiB, streamWindowBytesMax } from "../../../../../../shared/base/limits.ts";
import type { Host } from "../../../../../../server/platform/net/host/host.ts";
import type { ChannelLimits } from "../../../../../../server/platform/net/network.ts";
import { addressOf, type TestHostOptions, until, withHosts } from "../test_hosts.ts";

type Make = Parameters<Parameters<typeof withHosts>[0]>[0];

const limits: ChannelLimits = {
  messageBytesMax: 512 * 1024,
  concurrencyMax: 4,
  queueMax: 64,
  roles: ["member"],
};
/** Nothing listens there. */
const closed = ["/ip4/127.0.0.1/tcp/1"];

/** A started member that answers with what it is sent, and takes all peers for other machines. */
async function member(make: Make, options: TestHostOptions = {}) {
  // A public node dials no private address that only the DHT has told it.
  const apart = { public: true, profile: "normal", isLoopback: () => false } as const;
  const { host } = await make({ secrets: ["s"], ...apart, ...options });
  const echo = host.channel("echo", limits);
  echo.handle((_, message) => message);
  const streams = { roles: ["member"], strangers: false, streamsPerConnectionMax: 1 } as const;
  host.streams.accept("/test/sink", streams, (stream) => {
    stream.addEventListener("message", () => undefined);
  });
  await host.start();
  return { host, echo };
}

function waysOf(from: Host, to: Host): readonly string[] {
  return from.peers().filter(({ id }) => id === to.self).map(({ via }) => via ?? "direct");
}

Deno.test("members that cannot dial each other meet through one that relays, then directly", () =>
  withHosts(async (make) => {
    const [metered, relay] = [await member(make, { noRelay: true }), await member(make)];
    const [a, b] = [await member(make, { relayRetireMs: 50 }), await member(make)];
    for (const { host } of [a, b]) {
      await host.dial(addressOf(metered.host));
      await host.dial(addressOf(relay.host));
    }
    a.host.keep(b.host.self, closed);
    await until(() => waysOf(b.host, a.host).length > 0, { what: "a relayed connection" });
    assert.deepEqual(waysOf(b.host, a.host), [relay.host.self]);
    // More than the library lets through by default.
    const large = new Uint8Array(300_000).fill(7);
    assert.deepEqual(await b.echo.request(a.host.self, large, { timeoutMs: 60_000 }), large);
    assert.ok(relay.host.relayedBytes() > 2 * large.length);
    assert.equal(metered.host.relayedBytes(), 0);
    assert.ok([a, b].every(({ host }) => !host.addresses().join().includes("circuit")));

    a.host.keep(b.host.self, b.host.addresses());
    await until(() => waysOf(a.host, b.host).join() === "direct", { what: "only a direct one" });
    assert.deepEqual(await a.echo.request(b.host.self, large, { timeoutMs: 60_000 }), large);
  }));

Deno.test("a member takes the second relay when the first one stops", () =>
  withHosts(async (make) => {
    const relays = [await member(make), await member(make)];
    const [a, b] = [await member(make), await member(make)];
    for (const { host } of [a, b]) {
      for (const relay of relays) await host.dial(addressOf(relay.host));
    }
    a.host.keep(b.host.self, closed);
    await until(() => waysOf(a.host, b.host).length > 0, { what: "a relayed connection" });
    const isUsed = ({ host }: { host: Host }) => waysOf(a.host, b.host).includes(host.self);
    const spare = relays.find((relay) => !isUsed(relay));
    await relays.find(isUsed)?.host.stop();
    await until(() => waysOf(a.host, b.host).join() === spare?.host.self, { what: "the other" });
  }));

Deno.test("a relay carries nothing to or from a tab, nor over a relayed connection", () =>
  withHosts(async (make) => {
    const [relay, a, b] = [await member(make), await member(make), await member(make)];
    const privateKey = await generateKeyPair("Ed25519");
    const ticket = relay.host.issueTicket(peerIdFromPrivateKey(privateKey).toString());
    const tab = await member(make, { privateKey, ticket, secrets: [] });
    const far = await member(make);
    for (const { host } of [a, b, tab]) await host.dial(addressOf(relay.host));
    await far.host.dial(addressOf(b.host));
    a.host.keep(b.host.self, closed);
    await until(() => waysOf(a.host, b.host).length > 0, { what: "a relayed connection" });
    a.host.keep(tab.host.self, closed);
    tab.host.keep(a.host.self, closed);
    far.host.keep(a.host.self, closed);
    // The relay counts the bytes of requests that it refuses, too.
    await until(() => b.host.relayedBytes() > 0, { what: "a request to the second relay" });
    const refusedOnce = b.host.relayedBytes();
    await until(() => b.host.relayedBytes() > 3 * refusedOnce, { what: "further requests" });
    assert.deepEqual([waysOf(a.host, tab.host), waysOf(a.host, far.host)], [[], []]);
  }));

Deno.test("a relay holds at most a stream's window for a member that reads nothing", () =>
  withHosts(async (make) => {
    const [relay, a, b] = [await member(make), await member(make), await member(make)];
    await using line = lineTo(relay.host);
    await a.host.dial(addressOf(relay.host));
    await b.host.dial(line.address);
    a.host.keep(b.host.self, closed);
    await until(() => waysOf(a.host, b.host).length > 0, { what: "a relayed connection" });
    const stream = await a.host.streams.open(
      b.host.self,
      "/test/sink",
      AbortSignal.timeout(60_000),
    );
    // Bytes that flow let the stream's window grow.
    stream.send(new Uint8Array(4 * MiB));
    await until(() => stream.writeBufferLength === 0, { what: "the first bytes" });
    await a.echo.request(b.host.self, new Uint8Array(1), { timeoutMs: 60_000 });
    line.stall();
    const before = relay.host.relayedBytes();
    stream.send(new Uint8Array(streamWindowBytesMax + MiB));
    // An answer of the relay comes after all that was sent to it before.
    for (let last = -1; last !== relay.host.relayedBytes();) {
      last = relay.host.relayedBytes();
      await a.echo.request(relay.host.self, new Uint8Array(1), { timeoutMs: 60_000 });
    }
    const taken = relay.host.relayedBytes() - before;
    assert.ok(taken > 0 && taken < streamWindowBytesMax + MiB / 8, `the relay took ${taken} bytes`);
    assert.ok(stream.writeBufferLength >= MiB, "the rest waits at the sender");
  }));

/** A port that passes one connection on to a host, until its answers are stalled. */
function lineTo(host: Host) {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const over = new AbortController();
  let isStalled = false;
  const passing = listener.accept().then(async (near) => {
    const port = Number(addressOf(host).split("/")[4]);
    const far = await Deno.connect({ hostname: "127.0.0.1", port });
    over.signal.addEventListener("abort", () => [near, far].map((end) => end[Symbol.dispose]()));
    const answers = async () => {
      for await (const part of far.readable.values({ preventCancel: true })) {
        if (isStalled) return;
        for (let sent = 0; sent < part.length;) sent += await near.write(part.subarray(sent));
      }
    };
    await Promise.allSettled([near.readable.pipeTo(far.writable), answers()]);
  });
  return {
    address: `/ip4/127.0.0.1/tcp/${listener.addr.port}`,
    stall: () => void (isStalled = true),
    async [Symbol.asyncDispose]() {
      listener.close();
      over.abort();
      await passing;
    },
  };
}

Deno.test("a relayed address is never loopback", async () => {
  const id = peerIdFromPrivateKey(await generateKeyPair("Ed25519")).toString();
  const address = multiaddr(`/ip4/127.0.0.1/tcp/1/p2p/${id}/p2p-circuit/p2p/${id}`);
  assert.deepEqual([isLoopbackAddress(address), relayOf(address)], [false, id]);
});
