// The conditions of a revocation, with a scripted pool.

import assert from "node:assert/strict";
import { hashOfToken } from "../../../../../../server/engine/access/auth/credentials.ts";
import { revoke } from "../../../../../../server/engine/upkeep/admin/revoke.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { describeRevocation } from "../../../../../../shared/words/revocation_words.ts";

const ids = ["a", "b", "c"].map((name) => `12D3KooWTestNode${name}`);
const [self, other, lost] = ids;
const request = { nodes: [lost], token: "new", diskOnly: true };
const noLoss = { files: [], filesLost: 0, filesUnknown: 0, historiesLost: 0, complete: true };

/** Three nodes, of which the last is offline. `proposed` lists the changes of the roster. */
function setUp({ online = [self, other], losses = {}, member = true, ...overrides } = {}) {
  const members = ids.map((id) => ({ id, zone: id, since: 1, capacity: 2 ** 30 }));
  const roster = { epoch: 1, placement: 1, members, council: ids, lost: [] };
  const proposed = [];
  const propose = (change) => {
    proposed.push(change.kind);
    Object.assign(roster, {
      members: members.filter(({ id }) => !change.lost.includes(id)),
      lost: change.lost,
      revocation: change.revocation,
    });
  };
  const ports = {
    self,
    name: "a",
    nameOf: (id) => id.at(-1),
    online: () => [...online],
    nodes: () => ids.map((id) => ({ id, state: online.includes(id) ? "alive" : "dead" })),
    expelled: () => [],
    isOnlyRelay: () => false,
    backupsOn: (id) => [`disk of ${id === lost ? "the lost node" : "another"}`],
    losses: () => ({ ...noLoss, ...losses }),
    clock: { now: () => 0, sleep: () => assert.fail("it waits") },
    consensus: {
      status: () => ({ roster, member, readOnly: online.length < 2 }),
      roster: () => roster,
      history: () => [roster],
      propose,
    },
    keyring: {
      secrets: () => ["secret"],
      prepare: (kept) => ({ publicKey: "key", survivors: kept.map((id) => ({ id })) }),
    },
    tokens: { own: "own", others: ["other"], ended: [hashOfToken("revoked")] },
    tokenTalk: { confirm: () => [] },
    credentials: { preview: () => ({}), status: () => ({ state: "finished" }) },
    ...overrides,
  };
  return { ports, proposed, online };
}

Deno.test("revoke() changes nothing in a dry run, and reports lost trash and versions", async () => {
  const { ports, proposed } = setUp({ losses: { historiesLost: 2, histories: ["a.txt", "b"] } });
  const plan = await revoke(ports, { ...request, dryRun: true });
  assert.match(
    describeRevocation(plan).join("\n"),
    /2 files may lose earlier versions or a copy in the trash, such as a\.txt\./,
  );
  assert.match(describeRevocation(plan).join(), /run the backup to disk of the lost node after/);
  assert.deepEqual(proposed, []);
  assert.equal((await revoke(ports, request)).historiesLost, 2);
  assert.deepEqual(proposed, ["revoke"]);
});

Deno.test("revoke() needs force for each risk", async () => {
  const busy = () => Promise.reject(new SkyringError("busy", "Cannot check"));
  const cases = [
    [{ losses: { filesLost: 1, files: ["a"] } }, /1 file would be incomplete/],
    [{ losses: { filesUnknown: 1 } }, /not all files could be checked/],
    [{ losses: { complete: false } }, /not all files could be checked/],
    [{}, /not all files could be checked/, { losses: busy }],
    [{ isOnlyRelay: () => true }, /only relay/],
    [{ online: [self, lost] }, /a voting majority depends/],
    [{ online: [self, lost] }, /until the offline nodes return/],
    [{ online: [self] }, /no quorum/, {}, [other, lost]],
  ];
  for (const [options, message, failing, nodes = [lost]] of cases) {
    const { ports, proposed } = setUp(options);
    Object.assign(ports, failing);
    await assert.rejects(revoke(ports, { ...request, nodes }), { code: "conflict", message });
    assert.deepEqual(proposed, []);
    await revoke(ports, { ...request, nodes, force: true });
    assert.deepEqual(proposed, nodes.length === 1 ? ["revoke"] : ["force", "revoke"]);
  }
});

Deno.test("revoke() refuses some requests even with force", async () => {
  const starting = { nodes: () => ids.map((id) => ({ id, state: "suspect" })), online: [self] };
  const cases = [
    ...[undefined, "own", "other", "revoked"].map((token) => [{}, { token }, /has not used/]),
    [{}, { nodes: [self] }, /cannot revoke itself/],
    [{ member: false }, {}, /has not joined/],

    [{ tokens: { isStandalone: true } }, {}, /--control self/],
    [{ online: [self] }, {}, /b would be shut out too/],
    [starting, { nodes: [other, lost] }, /it waits/],
  ];
  for (const [options, asked, message] of cases) {
    const { ports, proposed } = setUp(options);
    await assert.rejects(revoke(ports, { ...request, ...asked, force: true }), message);
    assert.deepEqual(proposed, []);
  }
});

Deno.test("revoke() splits off no new pool if nodes return or fail during its check", async () => {
  for (const change of [(online) => online.push(other), (online) => online.pop()]) {
    const { ports, proposed, online } = setUp({ online: [self] });
    ports.losses = () => change(online) && noLoss;
    const forced = { ...request, nodes: [other, lost], force: true };
    await assert.rejects(revoke(ports, forced), /nodes changed meanwhile/);
    assert.deepEqual(proposed, []);
  }
});

Deno.test("revoke() does not call a running node offline while it connects again", async () => {
  const { ports, online } = setUp({ nodes: () => ids.map((id) => ({ id, state: "alive" })) });
  ports.clock.sleep = () => online.push(lost);
  const { survivors } = await revoke(ports, { nodes: [], dryRun: true });
  assert.deepEqual(survivors.map(({ isOnline }) => isOnline), [true, true, true]);
});
