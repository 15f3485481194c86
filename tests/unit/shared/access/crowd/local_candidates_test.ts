// Which addresses of a session description reach a neighbour.

import assert from "node:assert/strict";
import { withLocalCandidates } from "../../../../../shared/access/crowd/local_candidates.ts";

const candidate = (address: string, type = "host") =>
  `a=candidate:1 1 UDP 2113937151 ${address} 54321 typ ${type} generation 0`;

Deno.test("withLocalCandidates() keeps only addresses of the local network", () => {
  const local = ["5f1c-4a.local", "192.168.1.2", "10.0.0.7", "172.31.0.1", "fd00::1"];
  const kept = ["v=0", "a=ice-ufrag:abcd", ...local.map((address) => candidate(address))];
  const removed = [
    ...["203.0.113.5", "172.32.0.1", "2001:db8::1", "example.com", "10.0.0.1.example.com"]
      .map((address) => candidate(address)),
    candidate("192.168.1.2", "relay"),
    candidate("192.168.1.2").replace("UDP", "TCP"),
    candidate("203.0.113.5").toUpperCase(),
  ];
  const description = `${kept.join("\r\n")}\n${removed.join("\n")}`;
  assert.equal(withLocalCandidates(description), `${kept.join("\r\n")}\r\n`);
});
