import assert from "node:assert/strict";
import { multiaddr } from "@multiformats/multiaddr";
import {
  announcedDialsMax,
  announcedDialsPerSenderMax,
  announcedWindowMs,
} from "../../../../../../shared/base/connection_limits.ts";
import { createFoundPeers } from "../../../../../../server/platform/net/discovery/found_peers.ts";

const peer = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";
const victim = "12D3KooWPjceQrSwdWXPyLLeABRXmuqt69Rg3sBYbU1Nft9HyQ6X";
const own = "192.0.2.2";
const other = "192.0.2.7";

function makeJudge() {
  const clock = { now: 0 };
  const found = createFoundPeers({ now: () => clock.now, isOwn: (ip) => ip === own });
  const toDial = (from: string, id: string, ...addresses: string[]) =>
    found.toDial({ from, id, addresses: addresses.map((each) => multiaddr(each)) });
  return { clock, toDial };
}

Deno.test("an announced peer is dialled at the machine that announced it, and nowhere else", () => {
  const { toDial } = makeJudge();
  const said = [
    "/ip4/127.0.0.1/tcp/10090",
    `/ip4/${own}/tcp/10090`,
    `/ip4/${other}/tcp/10090`,
    "/ip4/10.0.0.1/tcp/22",
    "/dns4/localhost/tcp/10090",
  ];
  assert.deepEqual(toDial(other, peer, ...said), [`/ip4/${other}/tcp/10090/p2p/${peer}`]);
  assert.deepEqual(
    makeJudge().toDial(own, peer, ...said),
    ["/ip4/127.0.0.1", `/ip4/${own}`, "/dns4/localhost"].map((host) =>
      `${host}/tcp/10090/p2p/${peer}`
    ),
    "a neighbour on this machine",
  );
});

Deno.test("an announced peer is dialled under its own id only", () => {
  const { toDial } = makeJudge();
  assert.deepEqual(toDial(other, peer, `/ip4/${other}/tcp/1234/p2p/${victim}`), []);
  const right = `/ip4/${other}/tcp/1234/p2p/${peer}`;
  assert.deepEqual(toDial(other, peer, right), [right]);
});

Deno.test("a flood of announcements is dialled a few times in a while, from anybody", () => {
  const { clock, toDial } = makeJudge();
  const flood = () => {
    let dials = 0;
    for (let sender = 1; sender < 250; sender++) {
      for (let index = 0; index < 20; index++) {
        const from = `192.0.2.${sender}`;
        const { length } = toDial(from, `${sender}-${index}`, `/ip4/${from}/tcp/9`);
        dials += length;
        assert.ok(sender > 1 || dials <= announcedDialsPerSenderMax);
      }
    }
    return dials;
  };
  assert.equal(flood(), announcedDialsMax);
  clock.now += announcedWindowMs - 1;
  assert.equal(flood(), 0);
  clock.now += 1;
  assert.equal(flood(), announcedDialsMax);
});
