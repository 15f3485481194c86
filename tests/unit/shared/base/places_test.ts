import assert from "node:assert/strict";
import { networkOf, Places } from "../../../../shared/base/places.ts";

/** Lets this many connections of an address in. Keys are `address#number`. */
function fill(places: Places<string>, ip: string, count: number): (string | undefined)[] {
  return Array.from({ length: count }, (_, index) => places.enter(`${ip}#${index}`, ip));
}

Deno.test("Places takes a newcomer's place from the network that holds most", () => {
  const places = new Places<string>(10);
  assert.ok(fill(places, "1.1.1.1", 10).every((victim) => victim === undefined));
  assert.deepEqual(fill(places, "2.2.2.2", 3), ["1.1.1.1#0", "1.1.1.1#1", "1.1.1.1#2"]);
  assert.equal(places.enter("more", "1.1.1.1"), "1.1.1.1#3", "a flood closes its own");
  assert.equal(places.taken, 10);
});

Deno.test("Places never closes a connection that has shown a token", () => {
  const places = new Places<string>(4);
  fill(places, "1.1.1.1", 4);
  places.trust("1.1.1.1#0");
  places.trust("1.1.1.1#2");
  const closed = fill(places, "2.2.2.2", 50);
  assert.ok(!closed.includes("1.1.1.1#0") && !closed.includes("1.1.1.1#2"));
  for (let index = 0; index < 50; index++) places.trust(`2.2.2.2#${index}`);
  for (const index of [1, 3]) places.trust(`1.1.1.1#${index}`);
  assert.equal(places.taken, 4);
  assert.equal(places.enter("late", "3.3.3.3"), "late", "all the others are trusted");
  places.leave("1.1.1.1#0");
  assert.equal(places.enter("later", "3.3.3.3"), undefined);
});

Deno.test("Places closes idle connections first, and a busy one only of a larger network", () => {
  const places = new Places<string>(4);
  fill(places, "1.1.1.1", 4);
  for (const index of [0, 1, 3]) places.setBusy(`1.1.1.1#${index}`, true);
  assert.equal(places.enter("a", "1.1.1.1"), "1.1.1.1#2");
  assert.equal(places.enter("b", "1.1.1.1"), "a", "behind one proxy no answer is broken off");
  places.setBusy("b", true);
  assert.equal(places.enter("c", "1.1.1.1"), "c");
  assert.equal(places.enter("d", "2.2.2.2"), "1.1.1.1#0");
  places.setBusy("1.1.1.1#1", false);
  assert.equal(places.enter("e", "2.2.2.2"), "1.1.1.1#1");
});

Deno.test("networkOf() gives one network for all addresses of an IPv6 customer", () => {
  const same = ["2001:db8:0:7::1", "2001:DB8:0:7:ffff::2", "2001:0db8:0000:0007:1:2:3:4"];
  assert.deepEqual([...new Set(same.map(networkOf))], ["2001:db8:0:7"]);
  assert.notEqual(networkOf("2001:db8:0:8::1"), networkOf("2001:db8:0:7::1"));
  assert.equal(networkOf("::ffff:192.0.2.7"), "192.0.2.7");
  assert.equal(networkOf("::1"), "0:0:0:0");
  assert.equal(networkOf("fe80::1%eth0"), "fe80:0:0:0");
});

Deno.test("Places keeps a few places for newcomers from idle connections with a token", () => {
  const places = new Places<string>(64);
  fill(places, "1.1.1.1", 64);
  for (let index = 0; index < 64; index++) {
    places.trust(`1.1.1.1#${index}`);
    places.setBusy(`1.1.1.1#${index}`, index === 0);
  }
  assert.deepEqual(fill(places, "2.2.2.2", 3), ["1.1.1.1#1", "1.1.1.1#2", "2.2.2.2#0"]);
});
