// Repeating an interrupted rescue repairs its output without destroying the user's work.

import assert from "node:assert/strict";
import { isUsableOutput, openOutput } from "../../../../server/backup/rescue_output.ts";
import { tempFolder } from "../../../temp_folder.ts";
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

Deno.test("a repeated rescue keeps an edit of the same size to a file without a date", async () => {
  await using folder = await tempFolder();
  const content = (path: string) =>
    ({
      item: { kind: "file", path, size: 4 },
      pieces: ReadableStream.from([new TextEncoder().encode("good")]),
    }) as never;
  // The first run began long before it wrote the files.
  (await openOutput("disk", folder.path))[Symbol.dispose]();
  const [marker] = Deno.readDirSync(folder.path);
  Deno.utimeSync(`${folder.path}/${marker.name}`, 1e9, 1e9);
  using first = await openOutput("disk", folder.path);
  for (const name of ["torn", "edited"]) await first.write(content(name));
  changeUnseen(`${folder.path}/torn`, "\0\0\0\0");
  Deno.writeTextFileSync(`${folder.path}/edited`, "mine");

  using second = await openOutput("disk", folder.path);
  await second.write(content("torn"));
  const copy = await second.write(content("edited"));
  await second.finish();
  assert.deepEqual(textsOf(folder.path), { torn: "good", edited: "mine", [copy]: "good" });
});
