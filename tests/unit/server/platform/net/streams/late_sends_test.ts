import assert from "node:assert/strict";
import type { ConnectionEncrypter, MessageStream } from "@libp2p/interface";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { createLibp2p } from "libp2p";
import { patchedEncrypter } from "../../../../../../server/platform/net/host/patched_encrypter.ts";
import { makeRawPeer, rawDial } from "../raw_peer.ts";

Deno.test("a stream opened while its connection ends is refused, and throws nowhere else", async () => {
  let encrypted: MessageStream | undefined;
  const watched = (encrypter: ConnectionEncrypter) => {
    const watch = patchedEncrypter(encrypter);
    const secureOutbound: typeof watch.secureOutbound = async (...given) => {
      const secured = await watch.secureOutbound(...given);
      encrypted = secured.connection;
      return secured;
    };
    return Object.create(watch, { secureOutbound: { value: secureOutbound } });
  };
  const node = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [(parts) => watched(noise()(parts))],
    streamMuxers: [yamux()],
  });
  const peer = await makeRawPeer(undefined, ["/ip4/127.0.0.1/tcp/0"]);
  const uncaught: string[] = [];
  const hear = (event: ErrorEvent) => {
    event.preventDefault();
    uncaught.push(event.message);
  };
  globalThis.addEventListener("error", hear);
  try {
    const connection = await rawDial(node, String(peer.getMultiaddrs()[0]));
    assert.ok(encrypted);
    Reflect.set(encrypted, "writeStatus", "closed"); // so it is after the peer's FIN
    await assert.rejects(connection.newStream("/any"));
    assert.deepEqual(uncaught, []);
  } finally {
    globalThis.removeEventListener("error", hear);
    await Promise.all([node.stop(), peer.stop()]);
  }
});
