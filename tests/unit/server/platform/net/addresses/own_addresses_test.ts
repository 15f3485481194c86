import assert from "node:assert/strict";
import { ownAddresses } from "../../../../../../server/platform/net/addresses/own_addresses.ts";

Deno.test("ownAddresses() puts announced ones first, loopback last, and ports together", () => {
  const [tcp, ws] = [
    (host: string) => `/ip4/${host}/tcp/10090/p2p/x`,
    (host: string) => `/ip4/${host}/tcp/8080/ws/p2p/x`,
  ];
  const hosts = ["127.0.0.1", "10.0.0.2", "172.17.0.1"];
  const own = [...hosts.map(tcp), ...hosts.map(ws), "/dns4/a.example/tcp/1/p2p/x"];
  const listen = ["/ip4/0.0.0.0/tcp/10090"];
  assert.deepEqual(ownAddresses(own, { announced: ["/dns4/a.example/tcp/1"], listen }), [
    "/dns4/a.example/tcp/1/p2p/x",
    ...["10.0.0.2", "172.17.0.1", "127.0.0.1"].flatMap((host) => [tcp(host), ws(host)]),
  ]);
});

Deno.test("ownAddresses() adds IPv4 for a listener on all addresses of both kinds", () => {
  const own = ["/ip6/fd00::2/tcp/10090/p2p/x", "/ip6/fd00::2/tcp/8080/ws/p2p/x"];
  const ip4 = () => ["10.0.0.2"];
  const all = ownAddresses(own, { announced: [], listen: ["/ip6/::/tcp/10090"], ip4 });
  assert.deepEqual(all, [
    ...own,
    ...["/ip4/10.0.0.2/tcp/10090/p2p/x", "/ip4/10.0.0.2/tcp/8080/ws/p2p/x"],
  ]);
});
