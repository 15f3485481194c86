// Streams over TLS between real libp2p peers on loopback, and what happens when a peer is false,
// dead or behind a firewall.

import assert from "node:assert/strict";
import type { Connection, Stream } from "@libp2p/interface";
import { Uint8ArrayList } from "uint8arraylist";
import { ByteWriter } from "../../../../../../shared/base/byte_writer.ts";
import type { ByteStream } from "../../../../../../shared/peer/link.ts";
import { createMailbox } from "../../../../../../shared/peer/mailbox.ts";
import {
  certificateName,
  makeCertificate,
} from "../../../../../../server/platform/net/tls/certificate.ts";
import { TlsDoor } from "../../../../../../server/platform/net/tls/tls_door.ts";
import { TlsStream } from "../../../../../../server/platform/net/tls/tls_stream.ts";
import {
  oneWayProtocol,
  TlsStreams,
} from "../../../../../../server/platform/net/tls/tls_streams.ts";
import { makeRawPeer, rawDial } from "../raw_peer.ts";
import { addressOf, until, withHosts } from "../test_hosts.ts";

const loopback = "127.0.0.1";
const protocol = "/test/tls";

type Answer = (talk: Stream, connection: Connection) => Promise<void>;

/** Connects two peers. `answer` is the side that is asked for a TLS stream. */
async function withPeers(
  answer: Answer,
  run: (connection: Connection, tls: TlsStreams) => Promise<void>,
  now?: () => number,
): Promise<void> {
  const asker = await makeRawPeer();
  const answerer = await makeRawPeer(undefined, [`/ip4/${loopback}/tcp/0`]);
  const tls = new TlsStreams({ hostname: loopback, port: 0 }, now);
  try {
    await answerer.handle(protocol, answer);
    const [address] = answerer.getMultiaddrs();
    await run(await rawDial(asker, `${address}`), tls);
  } finally {
    await Promise.all([asker.stop(), answerer.stop(), tls.stop()]);
  }
}

/** Two ends of one stream. */
async function withStream(
  run: (ends: { one: TlsStream; other: TlsStream; connection: Connection }) => Promise<void>,
): Promise<void> {
  const answering = new TlsStreams({ hostname: loopback, port: 0 });
  const { promise, resolve } = Promise.withResolvers<TlsStream>();
  try {
    await withPeers(
      async (talk, connection) => resolve(await answering.meet(talk, connection)),
      async (connection, tls) => {
        const one = await tls.open(connection, { protocol, signal: AbortSignal.timeout(60_000) });
        assert.ok(one !== undefined);
        await run({ one, other: await promise, connection });
        one.abort(new Error("the test is over"));
      },
    );
  } finally {
    await answering.stop();
  }
}

const closed = (stream: ByteStream) =>
  new Promise<void>((resolve) => {
    if (stream.status !== "open") resolve();
    stream.addEventListener("close", () => resolve());
  });

/** Sends with a stream, and collects copies of what arrives, because it uses its buffer again. */
function attach(stream: TlsStream) {
  const came = new Uint8ArrayList();
  let drained = Promise.withResolvers<void>();
  stream.listen({
    onBytes: (bytes) => came.append(bytes.slice()),
    onDrain: () => drained.resolve(),
  });
  stream.resume();
  return {
    came,
    send(bytes: Uint8Array | Uint8ArrayList): Promise<void> {
      drained = Promise.withResolvers();
      assert.equal(stream.send(bytes), false);
      return drained.promise;
    },
  };
}

Deno.test("a TLS stream carries every size unchanged, both ways, and can pause", async () => {
  await withStream(async ({ one, other }) => {
    const { came: atOne, send: fromOne } = attach(one);
    const { came: atOther, send: fromOther } = attach(other);
    const sent = new Uint8ArrayList();
    for (const size of [1, 9, 16_384, 65_536, 65_537, 1_048_576 + 46]) {
      const bytes = new Uint8Array(size).map((_, at) => (at * 31 + size) & 255);
      const list = new Uint8ArrayList(bytes.subarray(0, 9), bytes.subarray(9));
      sent.append(bytes);
      await Promise.all([fromOne(list), fromOther(list)]);
    }
    await until(() => atOne.length === sent.length, { what: "all bytes at one end" });
    await until(() => atOther.length === sent.length, { what: "all bytes at the other end" });
    assert.deepEqual(atOne.subarray(), sent.subarray());
    assert.deepEqual(atOther.subarray(), sent.subarray());
    other.pause();
    await fromOne(new Uint8Array(3));
    await fromOther(new Uint8Array(5));
    await until(() => atOne.length === sent.length + 5, { what: "the answer" });
    assert.equal(atOther.length, sent.length, "nothing arrives while it is paused");
    other.resume();
    await until(() => atOther.length === sent.length + 3, { what: "the rest" });
  });
});

Deno.test("a TLS stream ends with its peer and with the libp2p connection", async () => {
  await withStream(async ({ one, other }) => {
    attach(other);
    one.abort(new Error("it died"));
    await closed(other);
    assert.equal(other.writeStatus, "closed");
  });
  await withStream(async ({ one, other, connection }) => {
    await connection.close();
    await Promise.all([closed(one), closed(other)]);
  });
});

Deno.test("a TLS stream without any bytes ends by itself", async () => {
  const silent = { read: () => new Promise<null>(() => {}), [Symbol.dispose]: () => undefined };
  const connection = silent as unknown as Deno.Conn;
  await closed(new TlsStream({ incoming: connection, outgoing: connection, idleMs: 5 }));
});

Deno.test("TlsStreams.open() leaves a peer to libp2p that cannot be reached or is false", async () => {
  const door = new TlsDoor({ hostname: loopback, port: 0 });
  const { invitation } = await door.invite(new AbortController().signal);
  const stranger = await makeCertificate();
  const unused = Deno.listen({ hostname: loopback, port: 0 });
  unused.close();
  const token = new Uint8Array(32);
  const lies = {
    "a closed port": { ...invitation, port: unused.addr.port },
    "a wrong certificate": { ...invitation, cert: stranger.cert },
    "a wrong token": { ...invitation, token },
    "no certificate": { ...invitation, cert: "none" },
  };
  for (const [name, { port, cert, token }] of Object.entries(lies)) {
    let asked = 0;
    const writer = new ByteWriter();
    writer.whole(port);
    writer.text(cert);
    writer.bytes(token);
    await withPeers(async (talk) => {
      asked += 1;
      const { signal } = new AbortController();
      const mail = createMailbox(talk, { messageBytesMax: 4_096, signal });
      mail.send(writer.done());
      await mail.next();
      await mail.close();
    }, async (connection, tls) => {
      const options = { protocol, signal: AbortSignal.timeout(60_000) };
      assert.equal(await tls.open(connection, options), undefined, name);
      assert.equal(await tls.open(connection, options), undefined, name);
      assert.equal(asked, 1, `${name}: it is not tried for every stream`);
    });
  }
  await door.close();
});

Deno.test("TlsStreams.open() tries again after a wait that grows", async () => {
  const answering = new TlsStreams({ hostname: loopback, port: 0 });
  let [now, asked] = [0, 0];
  const open = (connection: Connection, tls: TlsStreams) =>
    tls.open(connection, { protocol, signal: AbortSignal.timeout(60_000) });
  const answer: Answer = async (talk, connection) => {
    asked += 1;
    if (asked < 3) return talk.abort(new Error("it is busy"));
    await answering.meet(talk, connection);
  };
  await withPeers(answer, async (connection, tls) => {
    for (const [at, tries] of [[0, 1], [4_999, 1], [5_000, 2], [14_999, 2]] as const) {
      now = at;
      assert.equal(await open(connection, tls), undefined);
      assert.equal(asked, tries, `after ${at} ms`);
    }
    now = 15_000;
    const stream = await open(connection, tls);
    assert.ok(stream !== undefined);
    stream.abort(new Error("the test is over"));
  }, () => now);
  await answering.stop();
});

Deno.test("a peer that offers TLS for one protocol alone gets it for that one", async () => {
  const answering = new TlsStreams({ hostname: loopback, port: 0 });
  const answer: Answer = async (talk, connection) => {
    await answering.meet(talk, connection);
  };
  await withPeers(answer, async (connection, tls) => {
    const signal = AbortSignal.timeout(60_000);
    assert.equal(await tls.open(connection, { protocol: "/test/newer", signal }), undefined);
    const stream = await tls.open(connection, { protocol, signal });
    assert.ok(stream !== undefined);
    stream.abort(new Error("the test is over"));
  });
  await answering.stop();
});

Deno.test("TlsDoor closes connections without a token and keeps the invited one", async () => {
  const door = new TlsDoor({ hostname: loopback, port: 0 });
  const over = new AbortController();
  const { invitation, arrived } = await door.invite(over.signal);
  const { port, cert, token } = invitation;
  const dial = async () =>
    await Deno.startTls(await Deno.connect({ hostname: loopback, port }), {
      hostname: certificateName,
      caCerts: [cert],
    });
  const plain = await Deno.connect({ hostname: loopback, port });
  await plain.write(new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"));
  const wrong = await dial();
  await wrong.write(new Uint8Array(32));
  assert.equal(await wrong.read(new Uint8Array(1)).catch(() => null), null);
  const invited = await dial();
  await invited.write(token);
  const incoming = await arrived;
  await incoming.write(new Uint8Array([7]));
  const answer = new Uint8Array(1);
  await invited.read(answer);
  assert.equal(answer[0], 7);
  const again = await dial();
  await again.write(token);
  assert.equal(await again.read(new Uint8Array(1)).catch(() => null), null, "a token is good once");
  for (const each of [plain, wrong, invited, incoming, again]) each[Symbol.dispose]();
  await door.close();
});

Deno.test("members use TLS for the protocols that ask for it", async () => {
  await withHosts(async (make) => {
    const [one, other] = [(await make()).host, (await make()).host];
    const roles = ["member"] as const;
    const served: ByteStream[] = [];
    for (const host of [one, other]) {
      for (const overTls of [true, false]) {
        const options = { roles, strangers: false, streamsPerConnectionMax: 2, overTls };
        host.streams.accept(`/test/${overTls}`, options, (stream) => served.push(stream));
      }
      await host.start();
    }
    const id = await one.dial(addressOf(other));
    const signal = AbortSignal.timeout(60_000);
    const fast = await one.streams.openTls?.(id, "/test/true", signal);
    assert.equal(await one.streams.openTls?.(id, "/test/false", signal), undefined);
    const slow = await one.streams.open(id, "/test/false", signal);
    assert.ok(fast instanceof TlsStream && !(slow instanceof TlsStream));
    await until(() => served.length === 2, { what: "both streams at the other side" });
    assert.equal(served.filter((stream) => stream instanceof TlsStream).length, 1);
    await other.stop();
    await closed(fast);
  });
});

Deno.test("a stream that only its opener writes needs no way in to the opener", async () => {
  const answering = new TlsStreams({ hostname: loopback, port: 0 });
  // The opener listens where the other side does not look, as behind a router.
  const hidden = new TlsStreams({ hostname: "127.0.0.2", port: 0 });
  const asker = await makeRawPeer();
  const answerer = await makeRawPeer(undefined, [`/ip4/${loopback}/tcp/0`]);
  const met = Promise.withResolvers<TlsStream>();
  try {
    await answerer.handle(
      oneWayProtocol(protocol),
      async (talk, connection) => met.resolve(await answering.meet(talk, connection, "peer")),
    );
    const connection = await rawDial(asker, `${answerer.getMultiaddrs()[0]}`);
    const signal = AbortSignal.timeout(60_000);
    const one = await hidden.open(connection, { protocol, signal, isOneWay: true });
    assert.ok(one !== undefined);
    const other = await met.promise;
    const { came } = attach(other);
    await attach(one).send(new Uint8Array([1, 2, 3]));
    await until(() => came.length === 3, { what: "the notice" });
    one.abort(new Error("the test is over"));
    await closed(other);
  } finally {
    await Promise.all([asker.stop(), answerer.stop(), hidden.stop(), answering.stop()]);
  }
});
