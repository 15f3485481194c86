// Repeating an interrupted rescue repairs its output without destroying the user's work.

import assert from "node:assert/strict";
import { isUsableOutput, openOutput } from "../../../../server/backup/rescue_output.ts";
import { change, changeUnseen, textsOf } from "../sync/synced_folders.ts";

Deno.test("a repeated rescue rewrites torn files, keeps edited ones and lists the rest", async () => {
  const folder = await Deno.makeTempDir();
  using cleanup = new DisposableStack();
  cleanup.defer(() => Deno.removeSync(folder, { recursive: true }));
  const content = (path: string) =>
    ({
      item: { kind: "file", path, size: 4, mtime: 1e12 },
      pieces: ReadableStream.from([new TextEncoder().encode("good")]),
    }) as never;
  using first = await openOutput("disk", folder);
  for (const name of ["torn", "edited", "unreadable"]) await first.write(content(name));
  changeUnseen(`${folder}/torn`, "\0\0\0\0");
  change(folder, "edited", "mine");

  assert.equal(isUsableOutput("other", folder), false);
  assert.equal(isUsableOutput("disk", folder), true);
  using second = await openOutput("disk", folder);
  await second.write(content("torn"));
  const copy = await second.write(content("edited"));
  assert.deepEqual((await second.finish()).sort(), [`${folder}/edited`, `${folder}/unreadable`]);
  assert.deepEqual(textsOf(folder), {
    torn: "good",
    edited: "mine",
    unreadable: "good",
    [copy]: "good",
  });
});
