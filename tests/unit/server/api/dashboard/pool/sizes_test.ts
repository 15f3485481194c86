// The page "Resize": the sizes that it offers, and a preview that says what the node would answer.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { createFixture, node } from "../../../../../http/app_fixture.ts";
import { createFakeActions, plan } from "../../../../../http/fake_actions.ts";

const used = 3e9;
const nodes = ["node-1", "b", "c"].map((name) => (
  { ...node, id: name, name, zone: name, capacity: 10 * 2 ** 30, used, share: 1 / 3 }
));

async function page(size?: string): Promise<string> {
  const resize = (_node: string, bytes: number) =>
    bytes > 55.5e9
      ? Promise.reject(
        new SkyringError("full", "Cannot set the capacity to it", { data: { have: 55.5e9 } }),
      )
      : Promise.resolve(
        {
          kind: "plan",
          plan: { ...plan, action: "capacity", keptBytes: used, neededBytes: 0 },
        } as const,
      );
  const nodeActions = { ...createFakeActions(), resize };
  const { ask } = createFixture({}, { nodes: () => nodes, nodeActions });
  const query = new URLSearchParams({ node: "node-1", order: "resize", ...size && { size } });
  return await (await ask(`/ui/node?${query}`)).text();
}

const disabled = /<button[^>]* disabled[^>]*>Resize</;

Deno.test("Resize opens with its button, one unit, and the sizes that are possible", async () => {
  const html = await page();
  assert.match(html, disabled);
  assert.match(html, /name="size" value="10\.7 GB"/);
  assert.match(html, /<span>4\.00 GB<\/span><span>55\.0 GB<\/span>/);
  assert.doesNotMatch(html, /GiB/);
  assert.match(await page("10.7 GB"), disabled, "the rounded present size is no change");
});

Deno.test("the preview of a resize refuses what the node would refuse", async () => {
  const small = await page("1GB");
  assert.match(small, /Cannot shrink to 1\.00 GB: the node would still have to store 3\.00 GB/);
  assert.match(small, /2\.00 GB would not fit/);
  assert.match(small, disabled);
  for (const size of ["60 GB", "lots"]) assert.match(await page(size), disabled);
  const fitting = await page("4.00 GB");
  assert.match(fitting, /node-1 uses 3\.00 GB of 4\.00 GB/);
  assert.match(fitting, /name="size" value="4\.00 GB"/);
  assert.doesNotMatch(fitting, disabled);
});
