// `share`: what it asks the node for.

import assert from "node:assert/strict";
import { linkIn } from "../../../../../../server/command/command.ts";
import { withVerbs } from "../verb_bench.ts";

Deno.test("share asks for a link to one or several files, for the time given", async () => {
  const bodies: { readonly expires: number }[] = [];
  await withVerbs(async ({ run }) => {
    const asked = async (...args: string[]) => {
      assert.match((await run("share", ...args)).said, /^http:.*\/s\/x$/);
      const { expires, ...what } = bodies.at(-1) ?? { expires: 0 };
      return [what, Math.round((expires - Date.now()) / 3_600_000)];
    };
    assert.deepEqual(await asked("a.txt"), [{ names: ["a.txt"] }, 24]);
    assert.deepEqual(await asked("a.txt", "--expires", "2h"), [{ names: ["a.txt"] }, 2]);
    assert.deepEqual(await asked("a", "b/", "--for", "2d"), [{ names: ["a", "b/"] }, 48]);
    assert.deepEqual(await asked("b/"), [{ names: ["b/"] }, 24]);
    assert.deepEqual(await asked("a.mp4", "--crowd"), [{ names: ["a.mp4"], crowd: true }, 24]);
    await assert.rejects(
      run("share", "--crowd", "--upload", "1GB", "b/"),
      /--crowd with share --upload/,
    );
    await assert.rejects(run("share", "a.txt", "--for", "long"), /Cannot use --for long/);
  }, async (request) => {
    bodies.push(await request.json());
    const sizes = { files: 1, bytes: 1, bytesMax: null, createdAt: 1, expires: 2 };
    const link = { id: "x", kind: "files", url: "/s/x", names: [], hasPassword: false };
    return Response.json({ ...link, ...sizes, createdBy: null }, { status: 201 });
  });
});

Deno.test("share says how to share a folder", async () => {
  await withVerbs(async ({ run, store }) => {
    await store("photos/a.jpg", "a");
    await assert.rejects(run("share", "photos"), /photos: it is a folder; share photos\/$/);
  }, ({ method }) => {
    const missing = { code: "not_found", detail: "Cannot find file photos: no such name" };
    return method === "POST" ? Response.json(missing, { status: 404 }) : undefined;
  });
});

Deno.test("linkIn() takes the public address of a node, but not of one behind a gateway", () => {
  const answer = { url: "/s/x", address: "http://10.0.0.5:8080/s/x" };
  assert.equal(linkIn(answer, { url: "http://127.0.0.1:8080" }), answer.address);
  assert.equal(linkIn(answer, { url: "https://files.example" }), "https://files.example/s/x");
});
