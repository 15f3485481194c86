import assert from "node:assert/strict";
import { PeerKeys } from "../../../../../../server/platform/net/admission/peer_keys.ts";

const oldKey = new Uint8Array(32).fill(1);
const newKey = new Uint8Array(32).fill(2);

Deno.test("a node that hears of a revocation trusts only peers that have it", () => {
  const keys = new PeerKeys({ proofs: [oldKey], tickets: [oldKey] });
  const stale = { key: oldKey };
  const informed = { key: oldKey, speaks: { generation: 1 } };
  assert.ok(!keys.hear(stale) && keys.allows("lost", stale));
  assert.ok(keys.hear(informed) && keys.allows("survivor", informed));
  assert.ok(!keys.allows("lost", stale) && !keys.allows("survivor", stale));

  keys.replace(
    { proofs: [newKey], tickets: [newKey] },
    { generation: 1, retired: [oldKey], survivors: ["survivor"] },
  );
  assert.ok(keys.allows("survivor", stale) && keys.allows("invited", { key: newKey }));
  assert.ok(!keys.allows("lost", stale) && !keys.allows("lost", informed));
  assert.deepEqual(keys.forPeer("survivor").tickets, [newKey]);
});

Deno.test("dials reach a survivor that has missed several revocations", () => {
  const keys = new PeerKeys({ proofs: [newKey], tickets: [newKey] });
  const retired = [3, 4, 5].map((byte) => new Uint8Array(32).fill(byte));
  keys.replace(keys.current, { generation: 3, retired, survivors: ["survivor"] });
  for (const key of [...retired, ...retired]) {
    assert.deepEqual(keys.forPeer("survivor").proofs.slice(0, 2), [newKey, key]);
    keys.noteRefusal("survivor");
  }
});
