// The pages of file sets over a real set service: missing members, proofs, hostile ids, deletion.

import assert from "node:assert/strict";
import { places } from "../../../web/charts/places.ts";
import { createFixture, type Fixture } from "../../http/app_fixture.ts";
import { openSetNodes } from "../server/engine/files/sets/set_nodes.ts";
import { stamped } from "../../http/html_forms.ts";

async function withSets(body: (fixture: Fixture) => Promise<void>): Promise<void> {
  const nodes = await openSetNodes(1);
  try {
    await body(createFixture({}, { sets: nodes.node(0).sets }));
  } finally {
    await nodes.stop();
  }
}

Deno.test("the page of a set names what is missing, then the root and a proof", () =>
  withSets(async ({ ask, services: { sets } }) => {
    const id = '<u>"a&b';
    const add = (indexes: readonly number[]) => {
      const bytes = new Uint8Array(3);
      return sets?.addAll(id, indexes.map((index) => ({ index, count: 9, bytes })));
    };
    const page = async (path: string) => {
      const answer = await ask(
        `${path}${path.includes("?") ? "&" : "?"}${new URLSearchParams({ id })}`,
      );
      const html = await answer.text();
      assert.ok(!html.includes("<u>"), `${path} shows the id as text`);
      return { html, status: answer.status };
    };
    await add([0, 1, 4, 8]);
    assert.match((await page("/ui/set")).html, /2 to 3 and 5 to 7\./);
    assert.match((await page("/ui/sets")).html, /4 of 9/);
    await add([2, 3, 5, 6, 7]);
    const { html } = await page("/ui/set?index=8");
    assert.match(html, /is complete: 9 members/);
    assert.equal(
      html.match(/class="proof-given"/g)?.length,
      2,
      "one in the picture, one in the key",
    );
    assert.match((await page("/ui/set?index=9")).html, /expected 0 to 8/);
    const form = { "content-type": "application/x-www-form-urlencoded" };
    const gone = await ask("/ui/forms/sets/delete", {
      method: "POST",
      headers: form,
      body: stamped({ id }),
    });
    assert.match(gone.headers.get("location") ?? "", /^\/ui\/sets\?/);
    assert.equal((await page("/ui/set")).status, 404);
  }));

Deno.test("the forms of sets store files in order, and too many never complete a set", () =>
  withSets(async ({ ask }) => {
    const send = async (verb: string, fields: Record<string, string>, names: string[]) => {
      const body = new FormData();
      for (const [name, value] of stamped({ _page: "/ui/sets", ...fields })) body.set(name, value);
      for (const name of names) body.append("member", new File([name], name));
      const answer = await ask(`/ui/forms/sets/${verb}`, { method: "POST", body });
      return `${answer.status} ${await answer.text()}`;
    };
    assert.match(await send("create", { id: "s", count: "1" }, ["a", "b"]), /more than 1 file/);
    assert.match(await send("create", { id: "s", count: "3" }, []), /Choose at least one file/);
    assert.match(await (await ask("/ui/set?id=s")).text(), /The set may have been deleted/);
    assert.match(await send("create", { id: "s", count: "3" }, ["a"]), /^303/);
    assert.match(await send("create", { id: "s", count: "3" }, ["x"]), /already exists/);
    assert.match(
      await send("add", { id: "s" }, ["b", "c", "d"]),
      /not complete yet.*b is member 1/,
    );
    assert.match(await (await ask("/ui/set?id=s")).text(), /waiting for 1 of 3/);
    assert.match(await send("add", { id: "s" }, ["c"]), /^303/);
    const headers = { accept: "application/octet-stream" };
    const read = async (at: number) =>
      await (await ask(`/api/sets/s/files/${at}`, { headers })).text();
    assert.deepEqual(await Promise.all([0, 1, 2].map(read)), ["a", "b", "c"]);
  }));

Deno.test("places() draws what is there, what is missing, and where nothing is known", () => {
  const draw = (count: number, missing: readonly number[], more = false) => {
    const svg = places({ count, missing, more, label: "" });
    return [...svg.matchAll(/class="p-(\w+)"/g)].map(([, fill]) => fill).sort();
  };
  assert.deepEqual(draw(3, []), ["held"]);
  assert.deepEqual(draw(3, [1]), ["held", "track"]);
  assert.deepEqual(draw(2_400, [1]), ["held", "wanted"]);
  assert.deepEqual(draw(2_400, [1, 2], true), ["off", "wanted"]);
});
