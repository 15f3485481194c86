import assert from "node:assert/strict";
import {
  addressAdvice,
  commonPort,
  defaultLanName,
  nameTrialMs,
} from "../../../../../shared/access/address/address_rules.ts";

const lan = { name: "office.local", port: 8080 };

function node(name: string, state?: string, port = 8080) {
  return { name, host: name, port, mdns: { port, state, name: lan.name } };
}

Deno.test("defaultLanName() makes one DNS label of any group", () => {
  assert.equal(defaultLanName("Our_Office.2"), "our-office-2.local");
  assert.match(defaultLanName("a".repeat(64), "3f2a"), /^a{50}-3f2a\.local$/);
});

Deno.test("commonPort() prefers the most frequent port, then the lowest", () => {
  const portOf = (...ports: number[]) => commonPort(ports.map((port) => node("a", "", port)));
  assert.deepEqual([portOf(80, 90, 90), portOf(90, 80), portOf()], [90, 80, undefined]);
});

Deno.test("addressAdvice() reports an address that depends on one of several machines", () => {
  const first = node("a", "answering");
  const cases = [
    [{ lan, nodes: [first, node("b", "standby")] }, /^$/],
    [{ lan, nodes: [first, node("a", undefined, 8081)] }, /^$/],
    [{ lan, nodes: [first, node("b", "answering")] }, /No second machine/],
    [{ lan, nodes: [first, node("b", undefined, 9000)] }, /b uses port 9000/],
    [{ lan, nodes: [node("a", undefined, 9000)] }, /No node answers office.local on port 8080/],
    [{ lan, nodes: [node("a", "conflict")] }, /Another device or pool/],
    [{ lan: { ...lan, name: "new.local" }, nodes: [node("a", "conflict")] }, /^$/],
    [{ nodes: [node("a"), node("b")] }, /no address of its own/],
    [{ nodes: [first, node("b")] }, /^$/],
    [{ customHost: "b", nodes: [first, node("b")] }, /depends on b/],
    [{ customHost: "files.example.org", nodes: [first, node("b")] }, /^$/],
  ];
  for (const [facts, expected] of cases) {
    assert.match(addressAdvice(facts)[0]?.message ?? "", expected);
  }
  const actionWith = (second) =>
    addressAdvice({ customHost: "b", lan, nodes: [first, second] })[0].action;
  assert.match(actionWith(node("b", "standby")), /--unset` to use office\.local/);
  assert.doesNotMatch(actionWith(node("b")), /--unset/);
});

Deno.test("nameTrialMs() outlasts a restart while a member is not on the network", () => {
  const opened = [node("c", "", 8082), node("b", "", 8081)];
  assert.ok(nameTrialMs(opened, 3) >= 60_000);
  assert.ok(nameTrialMs(opened, 2) <= 5_000);
});
