import assert from "node:assert/strict";
import { generateKeyPair } from "@libp2p/crypto/keys";
import type { Connection } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import {
  oldestPeerFeatures,
  protocolVersion,
  zonesFirstFeature,
} from "../../../../../../shared/base/version.ts";
import { tabConnectionsMax } from "../../../../../../shared/base/tab_limits.ts";
import {
  type AdmissionMessage,
  admissionProtocol,
  encodeAdmission,
  proofOf,
} from "../../../../../../shared/peer/admission.ts";
import { clashOf, needing, ownSpeech } from "../../../../../../shared/peer/speech.ts";
import { encodeFrame } from "../../../../../../shared/peer/frame.ts";
import { handshakesMax } from "../../../../../../shared/base/connection_limits.ts";
import { rawSocket } from "../../../../../http/socket.ts";
import { Admission } from "../../../../../../server/platform/net/admission/admission.ts";
import { deriveGroupKeys } from "../../../../../../server/platform/net/admission/group_keys.ts";
import type { ChannelLimits } from "../../../../../../server/platform/net/network.ts";
import { createStartProofs } from "../../../../../../server/platform/net/admission/start_proofs.ts";
import { converse, hello, outcomeOf } from "./admission_talk.ts";
import { makeRawPeer, rawDial, record } from "../raw_peer.ts";
import { addressOf, until, withHosts } from "../test_hosts.ts";
import { PeerKeys } from "../../../../../../server/platform/net/admission/peer_keys.ts";

const limits: ChannelLimits = {
  messageBytesMax: 1_024,
  concurrencyMax: 4,
  queueMax: 16,
  roles: ["member"],
};

Deno.test("settled() keeps nothing of a connection that has closed before", async () => {
  const privateKey = await generateKeyPair("Ed25519");
  const id = peerIdFromPrivateKey(privateKey);
  const connection = {
    remotePeer: id,
    status: "closed",
    timeline: { open: Date.now() },
  } as unknown as Connection;
  const admission = new Admission({
    group: "g",
    selfId: asNodeId(id.toString()),
    bootId: "b",
    public: true,
    deadlineMs: 5,
    distanceMs: () => 0,
    keys: new PeerKeys(await deriveGroupKeys("g", [])),
    now: () => 0,
    proofs: await createStartProofs({ group: "g", bootId: "b", starts: 1, privateKey }),
    onEvent: () => undefined,
  });
  assert.equal((await admission.settled(connection)).kind, "refused");
  assert.deepEqual(admission.connections(), []);
});

const cases: readonly [string, readonly string[], readonly string[], string][] = [
  ["no secret on either side", [], [], "no_secret"],
  ["the same secret", ["a"], ["a"], "admitted"],
  ["rotated: dialler new and old, acceptor old", ["new", "old"], ["old"], "admitted"],
  ["rotated: dialler old, acceptor new and old", ["old"], ["new", "old"], "admitted"],
  ["rotated on both sides", ["c", "b"], ["b", "a"], "admitted"],
  ["a wrong secret", ["a"], ["b"], "wrong_secret"],
  ["a dialler without a secret", [], ["b"], "no_secret"],
  ["an acceptor without a secret", ["a"], [], "wrong_secret"],
];

for (const [what, dialler, acceptor, expected] of cases) {
  Deno.test(`dial() is ${expected} with ${what}, and both sides know`, () =>
    withHosts(async (make) => {
      const [a, b] = [await make({ secrets: dialler }), await make({ secrets: acceptor })];
      await a.host.start();
      await b.host.start();
      assert.equal(await outcomeOf(a.host, b.host), expected);
      const kind = expected === "admitted" ? "admitted" : "refused";
      await until(() => b.events.some((event) => event.kind === kind), { what: `b: ${kind}` });
      assert.ok(a.events.some((event) => event.kind === kind));
      assert.equal(a.host.connected().length, expected === "admitted" ? 1 : 0);
      assert.equal(b.host.connected().length, expected === "admitted" ? 1 : 0);
      if (expected === "admitted") return;
      assert.equal(b.host.refusals().get(expected as never), 1);
    }));
}

Deno.test("dial() names both versions on both sides when a peer speaks another protocol", () =>
  withHosts(async (make) => {
    const next = protocolVersion + 1;
    const later = { speech: () => ({ protocol: next, version: "2.0.0" }) };
    for (const [dialler, acceptor] of [[later, {}], [{}, later]]) {
      const [a, b] = [await make(dialler), await make(acceptor)];
      await a.host.start();
      await b.host.start();
      assert.equal(await outcomeOf(a.host, b.host), "other_version");
      await until(() => b.events.some(({ kind }) => kind === "refused"), { what: "b: refused" });
      for (const { host, events } of [a, b]) {
        const refused = events.find((event) => event.kind === "refused");
        assert.ok(refused?.kind === "refused");
        assert.ok(refused.reason.includes(`${next} (version 2.0.0)`), refused.reason);
        assert.ok(refused.reason.includes(`${protocolVersion} (version ${ownSpeech.version})`));
        const isLater = refused.clash?.version === ownSpeech.version;
        assert.match(refused.reason, isLater ? /upgrade it$/ : /upgrade this node$/);
        assert.equal(host.connected().length, 0);
      }
    }
  }));

Deno.test("a peer that lacks a feature is dismissed when the pool switches it on", () =>
  withHosts(async (make) => {
    let needs: string[] = [];
    const a = await make({ speech: () => needing({ ...ownSpeech, knows: ["later"] }, needs) });
    const b = await make({});
    await a.host.start();
    await b.host.start();
    assert.equal(await outcomeOf(a.host, b.host), "admitted");
    await until(() => b.host.connected().length === 1, { what: "b: admitted" });
    a.host.dismissUnfit();
    assert.equal(a.host.connected().length, 1);
    needs = ["later"];
    a.host.dismissUnfit();
    await until(() => b.host.connected().length === 0, { what: "b: dismissed" });
    assert.equal(await outcomeOf(b.host, a.host), "other_version");
    const refused = b.events.findLast((event) => event.kind === "refused");
    assert.match(refused?.reason ?? "", /upgrade this node, since the pool uses later$/);
  }));

Deno.test("a tab of the last release stays admitted after a feature that only members use", () =>
  withHosts(async (make) => {
    const speaks = { ...ownSpeech, knows: oldestPeerFeatures };
    const { host } = await make({ speech: () => needing(ownSpeech, ["links", zonesFirstFeature]) });
    const old = await make({ speech: () => speaks });
    await host.start();
    await old.host.start();
    assert.equal(await outcomeOf(old.host, host), "other_version");
    const privateKey = await generateKeyPair("Ed25519");
    const id = peerIdFromPrivateKey(privateKey).toString();
    await converse(addressOf(host), async ({ send, next }) => {
      send({ ...hello(new Uint8Array(32)), role: "tab", ticket: host.issueTicket(id), speaks });
      const challenge = await next();
      assert.deepEqual(challenge.speaks.needs, ["links"]);
      assert.equal(clashOf(speaks, challenge.speaks), undefined);
      send({ t: "proof", macs: [] });
      assert.equal((await next()).t, "welcome");
      send({ t: "done" });
      const isAdmitted = () => host.peers().some((peer) => peer.id === id && peer.role === "tab");
      await until(isAdmitted, { what: "the tab is admitted" });
      host.dismissUnfit();
      assert.ok(isAdmitted());
    }, privateKey);
  }));

Deno.test("dial() refuses a group of another name", () =>
  withHosts(async (make) => {
    const [a, b] = [await make({ group: "one" }), await make({ group: "two" })];
    await a.host.start();
    await b.host.start();
    assert.equal(await outcomeOf(a.host, b.host), "other_group");
  }));

Deno.test("a node with a secret accepts an address that is not loopback", () =>
  withHosts(async (make) => {
    const far = { isLoopback: () => false, secrets: ["s"] };
    const [a, b] = [await make(far), await make(far)];
    await a.host.start();
    await b.host.start();
    assert.equal(await outcomeOf(a.host, b.host), "admitted");
  }));

Deno.test("a proof that is reflected, replayed or made up is refused", () =>
  withHosts(async (make) => {
    const { host } = await make({ secrets: ["s"] });
    await host.start();
    const { proofs: [key] } = await deriveGroupKeys("test", ["s"]);
    assert.ok(key !== undefined);
    const nonce = new Uint8Array(32).fill(7);
    let recorded = new Uint8Array(32);
    const attempt = (macOf: (good: Uint8Array, swapped: Uint8Array) => Uint8Array) =>
      new Promise<AdmissionMessage>((resolve, reject) =>
        converse(addressOf(host), async ({ send, next, ids }) => {
          send(hello(nonce));
          const challenge = await next();
          assert.ok(challenge.t === "challenge");
          const transcript = {
            group: "test",
            role: "member" as const,
            diallerId: ids.dialler,
            acceptorId: ids.acceptor,
            diallerNonce: nonce,
            acceptorNonce: challenge.nonce,
            diallerBoot: "0".repeat(16),
            acceptorBoot: challenge.boot,
          };
          const good = proofOf(transcript, { key, side: "dialler" });
          send({
            t: "proof",
            macs: [macOf(good, proofOf(transcript, { key, side: "acceptor" }))],
          });
          resolve(await next());
        }).catch(reject)
      );
    const first = await attempt((good) => recorded = good.slice());
    assert.equal(first.t, "welcome");
    const replayed = await attempt(() => recorded);
    assert.deepEqual(replayed, { t: "refused", reason: "wrong_secret" });
    const reflected = await attempt((_, acceptors) => acceptors);
    assert.deepEqual(reflected, { t: "refused", reason: "wrong_secret" });
    const madeUp = await attempt(() => new Uint8Array(32));
    assert.deepEqual(madeUp, { t: "refused", reason: "wrong_secret" });
    assert.equal(host.connected().length, 0);
  }));

Deno.test("an unadmitted peer opens no channel, no gossip and no DHT, and is closed in time", () =>
  withHosts(async (make) => {
    const { host, events } = await make({ secrets: ["s"], admissionDeadlineMs: 4_000 });
    let heard = 0;
    host.channel("secret", limits).handle(() => void heard++);
    await host.start();
    const peer = await makeRawPeer();
    try {
      const connection = await rawDial(peer, addressOf(host));
      const names = ["/skyring/test/secret/1.0.0", "/skyring/kad/1.0.0", "/meshsub/1.1.0"];
      const endings = names.map(async (name) => {
        const stream = await connection.newStream(name);
        const seen = record(stream);
        stream.send(encodeFrame({ kind: 1, id: 1, payload: new Uint8Array(8) }));
        await seen.ended;
        return seen.bytes().length;
      });
      assert.deepEqual(await Promise.all(endings), [0, 0, 0]);
      await until(() => connection.status !== "open", { what: "closed" });
      assert.equal(heard, 0);
      assert.equal(host.refusals().get("timeout"), 1);
      assert.ok(events.some((event) => event.kind === "refused" && event.reason === "timeout"));
    } finally {
      await peer.stop();
    }
  }));

Deno.test("garbage on the admission stream is refused and the connection closed", () =>
  withHosts(async (make) => {
    const { host } = await make({ secrets: ["s"], admissionDeadlineMs: 4_000 });
    await host.start();
    const garbage = [
      new Uint8Array(0),
      new Uint8Array(64).fill(0xff),
      new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"),
      encodeFrame({ kind: 1, id: 0, payload: new Uint8Array([0xa1, 0x61]) }),
      encodeFrame({ kind: 1, id: 0, payload: encodeAdmission({ t: "done" }) }),
    ];
    for (const bytes of garbage) {
      const peer = await makeRawPeer();
      try {
        const connection = await rawDial(peer, addressOf(host));
        const stream = await connection.newStream(admissionProtocol("test"));
        if (bytes.length > 0) stream.send(bytes);
        await until(() => connection.status !== "open", { what: `closed after ${bytes}` });
      } finally {
        await peer.stop();
      }
    }
    await until(() => host.peers().length === 0, { what: "nobody left" });
    assert.equal(host.connected().length, 0);
  }));

Deno.test("a tab is admitted by its ticket as tab, and by no other ticket", () =>
  withHosts(async (make) => {
    const noted: unknown[] = [];
    const marks = { last: () => undefined, note: (...of: unknown[]) => void noted.push(of) };
    const node = await make({ secrets: ["s"], marks });
    await node.host.start();
    const privateKey = await generateKeyPair("Ed25519");
    const ticket = node.host.issueTicket(peerIdFromPrivateKey(privateKey).toString());
    const tab = await make({ privateKey, ticket, listen: [], starts: 7 });
    await tab.host.start();
    assert.equal(await outcomeOf(tab.host, node.host), "admitted");
    const isTab = () => node.host.peers().map((peer) => peer.role).join() === "tab";
    await until(isTab, { what: "the node takes it for a tab" });
    assert.deepEqual(node.host.connected(), []);
    assert.deepEqual(noted, [], "starts are kept of members only");
    const thief = await make({ ticket, listen: [] });
    await thief.host.start();
    assert.equal(await outcomeOf(thief.host, node.host), "bad_ticket");
    const late = await make({ secrets: ["s"], now: () => Date.now() + 25 * 3_600_000 });
    await late.host.start();
    assert.equal(await outcomeOf(tab.host, late.host), "expired_ticket");
  }));

Deno.test("tabs welcomed together are let in up to the limit, the others turned away", () =>
  withHosts(async (make) => {
    const { host } = await make({ secrets: ["s"] });
    await host.start();
    const privateKey = await generateKeyPair("Ed25519");
    const ticket = host.issueTicket(peerIdFromPrivateKey(privateKey).toString());
    const count = tabConnectionsMax + 1;
    const allWelcome = Promise.withResolvers<void>();
    let welcome = 0;
    const open: Connection[] = [];
    const tab = () =>
      converse(addressOf(host), async ({ send, next, connection }) => {
        const nonce = new Uint8Array(32).fill(7);
        send({ t: "hello", nonce, boot: "0".repeat(16), role: "tab", ticket, speaks: ownSpeech });
        assert.equal((await next()).t, "challenge");
        send({ t: "proof", macs: [] });
        assert.equal((await next()).t, "welcome");
        open.push(connection);
        if (++welcome === count) allWelcome.resolve();
        await allWelcome.promise;
        send({ t: "done" });
        const left = () => open.filter(({ status }) => status === "open").length;
        await until(() => left() === tabConnectionsMax, { what: "one is turned away" });
        await until(() => host.refusals().get("too_many_connections") === 1, { what: "counted" });
        if (--welcome === 0) allOver.resolve();
        await allOver.promise;
      }, privateKey);
    const allOver = Promise.withResolvers<void>();
    await Promise.all(Array.from({ length: count }, tab));
  }));

Deno.test("a member gets in while others hold all places for handshakes", () =>
  withHosts(async (make) => {
    const [busy, member] = [await make({ secrets: ["s"] }), await make({ secrets: ["s"] })];
    await busy.host.start();
    await member.host.start();
    const port = Number(addressOf(busy.host).split("/")[4]);
    // A connection that loses its place at once is reset before it counts as connected.
    const tried = await Promise.allSettled(
      Array.from(
        { length: 2 * handshakesMax },
        (_, index) => rawSocket(port, `127.0.0.${2 + index % 2}`),
      ),
    );
    const silent = tried.flatMap((each) => each.status === "fulfilled" ? [each.value] : []);
    try {
      assert.equal(await outcomeOf(member.host, busy.host), "admitted");
      const left = silent.filter(({ socket }) => !socket.closed).length;
      assert.ok(left <= handshakesMax, `${left} silent ones are left`);
    } finally {
      for (const { socket } of silent) socket.destroy();
    }
  }));
