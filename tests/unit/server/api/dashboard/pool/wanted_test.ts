import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asCid } from "../../../../../../shared/base/ids.ts";
import { createFixture, node, now } from "../../../../../http/app_fixture.ts";
import { createFakeActions } from "../../../../../http/fake_actions.ts";

const cid = asCid("bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e");
const block = { cid, file: "a <b>.txt", kind: "leaf", replicas: 3, triedAt: null } as const;

Deno.test("the page of wanted blocks says why each is wanted and who will give it", async () => {
  let asked = 0;
  const nodes = ["12D3KooWA", "n2", "n3"].map((id) => ({ ...node, id, name: id }));
  const page = async (
    items: readonly { lost: boolean; triedAt: number | null }[],
    from: string[],
  ) => {
    const { ask } = createFixture(
      {},
      {
        nodes: () => nodes,
        wanted: () => ({ items: items.map((item) => ({ ...block, ...item })), next: null }),
        holders: (cids) => {
          asked++;
          return Promise.resolve(cids.map(() => from));
        },
      },
    );
    await (await ask("/ui/part/wanted")).body?.cancel();
    return await (await ask("/ui/wanted")).text();
  };
  const found = await page([{ lost: false, triedAt: null }], ["12D3KooWA", "n2", "n3"]);
  assert.match(found, /one of the 3 owners of ring slot [\d,]+/);
  assert.match(found, /n2 or n3</, "this node is no giver");
  assert.ok(found.includes("a &lt;b&gt;.txt"));
  assert.equal(asked, 1, "two looks within seconds ask the others once");
  const lost = await page([{ lost: true, triedAt: now - 4_000 }], []);
  assert.match(lost, /no online node has it; retrying in 6 s/);
});

Deno.test("the page of wanted blocks has one count, even if a list and a report differ", async () => {
  const nodes = [{ ...node, blocks: { held: 30, wanted: 5, surplus: 0 } }];
  for (const [length, count] of [[12, 12], [3, 5]]) {
    const { ask } = createFixture(
      {},
      {
        nodes: () => nodes,
        wanted: () => ({ items: Array(length).fill({ ...block, lost: false }), next: null }),
        holders: (cids) => Promise.resolve(cids.map(() => [])),
      },
    );
    const page = await (await ask("/ui/wanted")).text();
    assert.match(
      page,
      new RegExp(`>${count} copies still have to be made.*>${count} wanted<`, "s"),
    );
  }
});

Deno.test("the page of wanted blocks has the list of every node, or says who sent none", async () => {
  const nodes = ["12D3KooWA", "n2", "n3"].map((id) => ({ ...node, id, name: id }));
  const look = (id: string) =>
    id === "n2"
      ? Promise.resolve({ wanted: [{ cid, file: "of n2.txt" }], connections: [], workers: [] })
      : Promise.reject(new SkyringError("timeout", "Cannot ask n3"));
  const { ask } = createFixture(
    {},
    {
      nodes: () => nodes,
      nodeActions: { ...createFakeActions(), look },
      wanted: () => ({ items: [{ ...block, lost: false }], next: null }),
      holders: (cids) => Promise.resolve(cids.map(() => ["n3"])),
    },
  );
  const all = await (await ask("/ui/wanted")).text();
  assert.match(all, /Blocks that 12D3KooWA needs.*Blocks that n2 needs.*of n2\.txt.*>n3</s);
  assert.match(all, /n3 did not send its list/);
  const one = await (await ask("/ui/wanted?node=n2")).text();
  assert.deepEqual(one.match(/Blocks that \w+ needs/g), ["Blocks that n2 needs"]);
  assert.match(one, /hx-get="\/ui\/part\/wanted\?node=n2"/);
});
