// Which requests come straight from a browser on this machine or its LAN.

import assert from "node:assert/strict";
import { isDirect } from "../../../../../../server/platform/net/addresses/direct_visits.ts";

const interfaces = () => [{ ip: "192.168.1.5", cidr: "192.168.1.5/24" }];

function judge(peer: string, host: string, more: Record<string, string> = {}): boolean {
  const headers = new Map(Object.entries({ host, origin: `http://${host}`, ...more }));
  return isDirect({ peer, headers }, interfaces);
}

Deno.test("isDirect() accepts browsers on this machine and its subnet", () => {
  assert.ok(judge("127.0.0.1", "localhost:8000"));
  assert.ok(judge("::1", "[::1]:8000"));
  assert.ok(judge("::ffff:192.168.1.9", "192.168.1.5:8000"));
  assert.ok(judge("192.168.1.9", "nas:8000"));
  assert.ok(judge("192.168.1.9", "192.168.1.5:8000", { origin: "http://192.168.1.6:8000" }));
  const ownHttps = { origin: "https://skyring.local", "x-forwarded-proto": "https" };
  assert.ok(judge("192.168.1.9", "skyring.local", ownHttps));
});

Deno.test("isDirect() refuses whatever may hide a remote browser", () => {
  const refused = {
    "the internet": judge("203.0.113.9", "192.168.1.5"),
    "a VPN or another subnet": judge("10.8.0.2", "192.168.1.5"),
    "an unknown source": judge("", "localhost"),
    "a router that rewrites the source": judge("192.168.1.1", "pool.example.com"),
    "a published container port": judge("192.168.1.1", "localhost:8000"),
    "a silent proxy": judge("127.0.0.1", "127.0.0.1:8000", { origin: "https://pool.example.com" }),
    "a proxy that keeps Host": judge("127.0.0.1", "pool.example.com"),
    "a public IPv6 address": judge("127.0.0.1", "[2001:db8::1]"),
    "a name that only begins locally": judge("127.0.0.1", "nas.local.example.com"),
    "a program": judge("127.0.0.1", "localhost", { origin: "" }),
    "an opaque origin": judge("127.0.0.1", "localhost", { origin: "null" }),
  };
  assert.deepEqual(Object.entries(refused).filter(([, isAccepted]) => isAccepted), []);
  const marks = ["forwarded", "via", "x-real-ip", "x-forwarded-for", "skyring-gateway"];
  for (const name of [...marks, "x-forwarded-proto"]) {
    assert.ok(!judge("127.0.0.1", "localhost", { [name]: "x" }), name);
    assert.ok(!judge("192.168.1.9", "nas.local", { [name]: "x" }), name);
  }
});
