import assert from "node:assert/strict";
import { entryAddresses } from "../../../../../server/platform/net/entry_addresses.ts";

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
