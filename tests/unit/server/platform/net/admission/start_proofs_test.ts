// A node ends only because of its own signature, whoever shows it.

import assert from "node:assert/strict";
import { type AddressInfo, connect, createServer } from "node:net";
import { generateKeyPair } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import type { SignedStart } from "../../../../../../shared/peer/start_proof.ts";
import { createStartProofs } from "../../../../../../server/platform/net/admission/start_proofs.ts";
import { delaySockets } from "../socket_delay.ts";
import { converse, hello, outcomeOf } from "./admission_talk.ts";
import { addressOf, listenHttp, until, withHosts } from "../test_hosts.ts";

/** A start with its node's signature. */
async function signedStart(privateKey: PrivateKey, starts: number): Promise<SignedStart> {
  const bootId = "e".repeat(16);
  const { own } = await createStartProofs({ group: "test", privateKey, starts, bootId });
  assert.ok(own !== undefined);
  return own;
}

Deno.test("a node with an older disk than its last start is refused, and shown that start", () =>
  withHosts(async (make) => {
    for (const side of ["dialler", "acceptor"]) {
      const privateKey = await generateKeyPair("Ed25519");
      const known = await signedStart(privateKey, 5);
      const noted: unknown[] = [];
      const marks = { last: () => known, note: (...of: unknown[]) => void noted.push(of) };
      const member = await make({ marks, starts: 1 });
      const restored = await make({ privateKey, starts: 5 });
      await member.host.start();
      await restored.host.start();
      const [from, to] = side === "dialler" ? [restored, member] : [member, restored];
      assert.equal(await outcomeOf(from.host, to.host), "restored_disk");
      const told = () => restored.events.find(({ kind }) => kind === "restored_disk");
      await until(() => told() !== undefined, { what: `${side}: knows it` });
      assert.equal(Reflect.get(Object(told()), "id"), member.host.self);
      assert.ok(!member.events.some(({ kind }) => kind === "restored_disk"));
      assert.deepEqual(noted, []);
      await restored.host.stop();
      const later = await make({ privateKey, starts: 6 });
      await later.host.start();
      assert.equal(await outcomeOf(later.host, member.host), "admitted");
      await until(() => noted.length === 1, { what: `${side}: its mark` });
    }
  }));

Deno.test("a member that only says that a disk is old, or a folder copied, ends nothing", () =>
  withHosts(async (make) => {
    const [privateKey, forger] = [
      await generateKeyPair("Ed25519"),
      await generateKeyPair("Ed25519"),
    ];
    const own = await signedStart(privateKey, 2);
    const forged = await signedStart(forger, 9);
    const claims = [
      { reason: "restored_disk", proof: forged },
      { reason: "restored_disk", proof: { ...own, starts: 9 } },
      { reason: "restored_disk", proof: own },
      { reason: "copied_identity", proof: { boot: own.boot, signature: own.signature } },
      { reason: "restored_disk" },
      { reason: "copied_identity" },
    ] as const;
    for (const claim of claims) {
      const victim = await make({ secrets: ["s"], privateKey, starts: 3 });
      await victim.host.start();
      await converse(addressOf(victim.host), async ({ send, next }) => {
        send(hello(new Uint8Array(32)));
        assert.equal((await next()).t, "challenge");
        send({ t: "refused", ...claim });
      });
      const refused = () => victim.events.some(({ kind }) => kind === "refused");
      await until(refused, { what: "the refusal is heard" });
      await victim.host.stop();
      assert.deepEqual(victim.events.map(({ kind }) => kind), ["refused"]);
    }
  }));

Deno.test("a copied identity is refused while the first is alive, and both learn of it", () =>
  withHosts(async (make) => {
    const privateKey = await generateKeyPair("Ed25519");
    const [member, first, copy] = [
      await make({ secrets: ["s"] }),
      await make({ secrets: ["s"], privateKey, bootId: "1".repeat(16) }),
      await make({ secrets: ["s"], privateKey, bootId: "2".repeat(16) }),
    ];
    for (const { host } of [member, first, copy]) await host.start();
    assert.equal(await outcomeOf(first.host, member.host), "admitted");
    assert.equal(await outcomeOf(copy.host, member.host), "copied_identity");
    const isTold = ({ events }: typeof copy) =>
      events.some(({ kind }) => kind === "copied_identity");
    await until(() => isTold(copy), { what: "the copy knows" });
    copy.events.length = 0;
    assert.equal(await outcomeOf(copy.host, first.host), "unreachable");
    await until(() => [first, copy].every(isTold), { what: "both know" });
    await first.host.stop();
    assert.equal(await outcomeOf(copy.host, member.host), "admitted");
  }));

Deno.test("a copied identity is refused although the first node is behind a long queue", () =>
  withHosts(async (make) => {
    const privateKey = await generateKeyPair("Ed25519");
    const [member, first, copy] = [
      await make({ secrets: ["s"] }),
      await make({ secrets: ["s"], privateKey, bootId: "1".repeat(16) }),
      await make({ secrets: ["s"], privateKey, bootId: "2".repeat(16) }),
    ];
    for (const { host } of [member, first, copy]) await host.start();
    assert.equal(await outcomeOf(member.host, first.host), "admitted");
    const port = Number(addressOf(first.host).split("/")[4]);
    using _queue = delaySockets(1_200, (socket) => socket.localPort === port);
    const { timing } = member.host;
    await until(() => {
      timing.refresh(first.host.self);
      return timing.distanceMs(first.host.self) > 1_000;
    }, { what: "the queue is measured" });
    assert.equal(await outcomeOf(copy.host, member.host), "copied_identity");
  }));

Deno.test("a node that dials itself is no copy", () =>
  withHosts(async (make) => {
    const { server, port } = await listenHttp();
    try {
      const { host, events } = await make({ upgrade: { server, allows: () => true } });
      await host.start();
      await assert.rejects(host.dial(`http://127.0.0.1:${port}`), { code: "unreachable" });
      assert.deepEqual(events, []);
    } finally {
      server.closeAllConnections();
      server.close();
    }
  }));

/** Passes a connection to `port` until the dialler has sent the last part of the handshake. */
async function cuttingRelay(port: number): Promise<{ port: number; close(): void }> {
  const relay = createServer((near) => {
    const far = connect({ host: "127.0.0.1", port });
    let answered = 0;
    far.on("data", (bytes) => {
      answered += bytes.length;
      near.write(bytes);
    });
    // Noise answers with its certificate. Later bytes of the dialler are held back.
    near.on("data", (bytes) => void (answered < 100 && far.write(bytes)));
    for (const [one, other] of [[near, far], [far, near]] as const) {
      one.on("error", () => other.destroy());
      one.on("close", () => other.destroy());
    }
  });
  await new Promise<void>((resolve) => relay.listen(0, "127.0.0.1", resolve));
  const { port: own } = relay.address() as AddressInfo;
  return { port: own, close: () => void relay.close() };
}

Deno.test("a node that is led to itself, half of the way, is no copy", () =>
  withHosts(async (make) => {
    const { host, events } = await make({ secrets: ["s"] });
    await host.start();
    const relay = await cuttingRelay(Number(addressOf(host).split("/")[4]));
    try {
      const dialled = host.dial(`/ip4/127.0.0.1/tcp/${relay.port}/p2p/${host.self}`);
      await assert.rejects(dialled, { code: "unreachable" });
      assert.deepEqual(events.map(({ kind }) => kind), ["refused"], "a warning");
      assert.match(String(Reflect.get(Object(events[0]), "reason")), /has this node's identity/);
    } finally {
      relay.close();
    }
  }));
