// Which sequences of WebDAV requests save a document, and which put another file in its place.

import assert from "node:assert/strict";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { type Office, withOffice } from "./office.ts";
import { move, put } from "./past_steps.ts";
import type { Ask } from "./team.ts";

const privateMode = 0o100600;

/** Creates `doc` in a folder, with a mode and a link that follows it. */
async function createDocument({ bob, stranger, link }: Office, folder: string, mode = privateMode) {
  const name = `${folder}doc`;
  const { json: { id } } = await bob(`PUT /api/files/${name}?mode=${mode.toString(8)}`, {
    body: "old",
  });
  const { url } = await link(bob, { names: [name], follow: true });
  return {
    async send(ask: Ask, requests: string): Promise<void> {
      for (const request of requests.split(", ")) {
        const [method, path, to] = request.split(" ");
        const { status, text } = await ask(`${method} /dav/${folder}${path}`, {
          ...method === "PUT" && { body: "new" },
          ...to && { headers: { destination: `/dav/${folder}${to}` } },
        });
        assert.ok(status < 300, `${request}: ${text}`);
      }
    },
    /** What the new file has inherited. */
    async inherited(): Promise<string[]> {
      const { json } = await bob(`GET /api/files/${name}?view=info`);
      const { text } = await stranger(`GET ${url}`);
      const kept = { id: json.id === id, link: text === "new", mode: json.mode === mode };
      return Object.keys(kept).filter((key) => kept[key]);
    },
  };
}

Deno.test("a save by WebDAV keeps the file's ID, links and mode", () =>
  withOffice(async (office) => {
    const saves = [
      "PUT doc",
      "PUT .goutputstream-1, MOVE .goutputstream-1 doc",
      "PUT ~WRD1.tmp, MOVE doc ~WRL2.tmp, MOVE ~WRD1.tmp doc, DELETE ~WRL2.tmp",
      "MOVE doc doc~, PUT doc, DELETE doc~",
      "PUT doc.tmp, DELETE doc, MOVE doc.tmp doc",
    ];
    for (const [index, save] of saves.entries()) {
      const { send, inherited } = await createDocument(office, `team/${index}/`);
      for (const ask of [office.bob, office.admin]) {
        await send(ask, save);
        assert.deepEqual(await inherited(), ["id", "link", "mode"], save);
      }
    }
    const symlink = await createDocument(office, "team/symlink/", 0o120777);
    await symlink.send(office.bob, "PUT doc");
    assert.deepEqual(await symlink.inherited(), ["id", "link"]);
  }));

Deno.test("a file that takes a document's name in another way inherits nothing", () =>
  withOffice(async (office) => {
    const drafts = ["other", "doc.part"];
    const replacements = [
      "PUT doc.tmp, MOVE doc final, MOVE doc.tmp doc",
      ...drafts.map((draft) => `PUT ${draft}, DELETE doc, MOVE ${draft} doc`),
    ];
    for (const [index, requests] of replacements.entries()) {
      const { send, inherited } = await createDocument(office, `team/${index}/`);
      await send(office.bob, requests);
      assert.deepEqual(await inherited(), [], requests);
    }
  }));

Deno.test("deleting a document and writing it again is a save only within seconds", async () => {
  using clock = new MovedClock();
  await withOffice(async (office) => {
    const drafts = ["other.tmp", "doc2.tmp", "doc.pdf.tmp"];
    const writes = [
      ["doc.tmp", "PUT doc"],
      ["doc.tmp", "COPY doc.tmp doc"],
      ...drafts.map((draft) => [draft, `MOVE ${draft} doc`]),
    ];
    for (const [index, [draft, write]] of writes.entries()) {
      for (const [waitMs, kept] of [[0, ["id", "link", "mode"]], [31_000, []]] as const) {
        const { send, inherited } = await createDocument(office, `team/${index}-${waitMs}/`);
        await send(office.bob, `PUT ${draft}, DELETE doc`);
        clock.aheadMs += waitMs;
        await send(office.bob, write);
        assert.deepEqual(await inherited(), kept, `${write} after ${waitMs} ms`);
      }
    }
  });
});

Deno.test("a save must finish in time, with the same key and in the same folder", async () => {
  using clock = new MovedClock();
  await withOffice(async (office) => {
    const { bob } = office;
    const otherKey = await office.keyOf("bob");
    for (
      const [removal, limitMs] of [["DELETE doc", 60_000], ["MOVE doc doc~", 600_000]] as const
    ) {
      for (const change of ["time", "key", "folder"]) {
        const folder = `team/${change}${limitMs}/`;
        const { send, inherited } = await createDocument(office, folder);
        await send(bob, removal);
        if (change === "time") clock.aheadMs += limitMs + 1_000;
        if (change === "folder") await move(bob, folder, `team/moved${limitMs}/`);
        await put(bob, { [`${folder}doc.tmp`]: "new" });
        await send(change === "key" ? otherKey : bob, "MOVE doc.tmp doc");
        assert.deepEqual(await inherited(), [], `${removal}, another ${change}`);
      }
    }
  });
});
