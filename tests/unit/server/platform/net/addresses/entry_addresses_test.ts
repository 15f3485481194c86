import assert from "node:assert/strict";
import {
  dependsOnRouterAddress,
  entryAddresses,
} from "../../../../../../server/platform/net/addresses/entry_addresses.ts";

Deno.test("entryAddresses() gives only public addresses that this node has dialled", () => {
  const dialled = (address: string) =>
    ({ role: "member", direction: "outbound", address }) as const;
  const wanted = ["/ip4/11.0.0.2/tcp/10090", "/dns/files.example.org/tcp/443/tls/ws"];
  const peers = [
    dialled("/ip4/127.0.0.1/tcp/10090"),
    dialled("/ip4/192.168.1.2/tcp/10090"),
    dialled("/dns/container/tcp/8080/ws"),
    dialled("/ip4/11.0.0.2/tcp/10090/p2p-circuit"),
    { ...dialled("/ip4/11.0.0.3/tcp/40000"), direction: "inbound" as const },
    { ...dialled("/ip4/11.0.0.4/tcp/10090"), role: "stranger" as const },
    ...wanted.map(dialled),
  ];
  assert.deepEqual(entryAddresses(peers), wanted);
});

const [router, named] = ["/ip4/11.0.0.2/tcp/10090", "/dns4/home.example/tcp/10090"];
const lan = "/ip4/192.168.1.2/tcp/8080/ws";

Deno.test("entryAddresses() includes the public name of a member in the same home", () => {
  const peers = [{ role: "member", direction: "outbound", address: lan }] as const;
  assert.deepEqual(entryAddresses(peers, [lan, "/dns4/nas.local/tcp/1", named]), [named]);
});

Deno.test("dependsOnRouterAddress() needs another site, and no other way into the pool", () => {
  const depends = (
    {
      advertised = [router],
      all = [router, lan],
      others = [lan],
      address = "/ip4/11.0.0.3/tcp/40000",
    },
  ) =>
    dependsOnRouterAddress({
      own: { advertised, all },
      others,
      peers: [{ role: "member", address }],
    });
  assert.ok(depends({}));
  assert.ok(depends({ others: ["/ip4/11.0.0.2/tcp/10091"] }), "two nodes behind that router");
  assert.ok(!depends({ advertised: [named] }));
  assert.ok(!depends({ advertised: [router, named] }));
  assert.ok(!depends({ all: ["/ip4/11.0.0.2/tcp/8080/ws"] }), "a public server");
  assert.ok(!depends({ others: ["/ip4/11.0.0.3/tcp/10090"] }), "a second forwarded port");
  assert.ok(!depends({ address: lan }), "a single site");
});
