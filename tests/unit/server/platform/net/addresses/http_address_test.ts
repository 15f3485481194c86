import assert from "node:assert/strict";
import {
  dialAddressesOf,
  httpAt,
  httpForOthers,
  httpFrom,
  isHttpHost,
} from "../../../../../../server/platform/net/addresses/http_address.ts";

const http = "http://127.0.0.1:8080";
/** A machine in two networks, with IPv6 in one of them. */
const addresses = ["10.0.0.2", "192.168.1.2", "127.0.0.1"].flatMap((host) => [
  ...[`/ip4/${host}/tcp/10090/p2p/x`, `/ip4/${host}/tcp/8080/ws/p2p/x`],
]).concat("/ip6/fd00::2/tcp/8080/ws/p2p/x");

Deno.test("httpForOthers() is loopback only if nothing else reaches the node", () => {
  assert.equal(httpForOthers({ http, addresses }), "http://10.0.0.2:8080");
  const alone = addresses.filter((address) => address.includes("127.0.0.1"));
  assert.equal(httpForOthers({ http, addresses: alone }), http);
  const advertised = "https://files.example.org";
  assert.equal(httpForOthers({ http: advertised, addresses }), advertised);
});

Deno.test("httpAt() keeps the URL unless the HTTP port listens at another of the hosts", () => {
  const told = "http://10.0.0.2:8080";
  assert.equal(httpAt({ http: told, addresses }, ["192.168.1.2"]), "http://192.168.1.2:8080");
  assert.equal(httpAt({ http: told, addresses }, ["fd00::2"]), "http://[fd00::2]:8080");
  assert.equal(httpAt({ http: told, addresses }, ["172.17.0.1"]), told);
  const mapped = "http://10.0.0.2:9999"; // by a router, to another port
  assert.equal(httpAt({ http: mapped, addresses }, ["192.168.1.2"]), mapped);
});

Deno.test("httpFrom() is loopback on the machine of the node only", () => {
  const place = { http: "http://10.0.0.2:8080", addresses };
  assert.equal(httpFrom(["/ip4/10.0.0.2/tcp/7001/p2p/y"], place), http);
  assert.equal(httpFrom(["/ip4/10.0.0.3/tcp/7001/p2p/y"], place), place.http);
});

Deno.test("isHttpHost() takes each interface of the node with its HTTP port", () => {
  const hosts = ["192.168.1.2:8080", "[fd00::2]:8080", "127.0.0.1:8080"];
  assert.ok(hosts.every((host) => isHttpHost({ http, addresses }, host)));
  const others = ["192.168.1.2:80", "192.168.1.3:8080", "evil.example:8080", ""];
  assert.ok(!others.some((host) => isHttpHost({ http, addresses }, host)));
});

Deno.test("dialAddressesOf() puts an advertised URL before the node's own addresses", () => {
  const own = ["/ip4/172.17.0.2/tcp/10090/p2p/id", "/ip4/172.17.0.2/tcp/8080/ws/p2p/id"];
  const added = (http: string | null) => dialAddressesOf({ http, addresses: own }).slice(0, -2);
  assert.deepEqual(added("http://192.168.1.10:8081"), ["/ip4/192.168.1.10/tcp/8081/ws"]);
  assert.deepEqual(added("https://files.example.org"), ["/dns/files.example.org/tcp/443/tls/ws"]);
  for (const http of ["http://172.17.0.2:8080", "http://127.0.0.1:8080", null]) {
    assert.deepEqual(added(http), []);
  }
});
