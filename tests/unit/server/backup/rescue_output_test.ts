// Repeating an interrupted rescue repairs its output without destroying the user's work.

import assert from "node:assert/strict";
import { isUsableOutput, openOutput } from "../../../../server/backup/rescue_output.ts";
import { change, changeUnseen, textsOf } from "../sync/synced_folders.ts";

Deno.test("a repeated rescue rewrites torn files, keeps edited ones and lists the rest", async () => {
  const folder = await Deno.makeTempDir();
  using cleanup = new DisposableStack();
  cleanup.defer(() => Deno.removeSync(folder, { recursive: true }));
  const warnings: string[] = [];
  const commandFor = (source: string) =>
    ({
      args: { operands: [source], flags: new Map() },
      userFolder: "/",
      terminal: { warn: (line: string) => warnings.push(line) },
    }) as never;
  const content = (path: string) =>
    ({
      item: { kind: "file", path, size: 4, mtime: 1e12 },
      pieces: ReadableStream.from([new TextEncoder().encode("good")]),
    }) as never;
  const first = await openOutput(commandFor("disk"), folder);
  for (const name of ["torn", "edited", "unreadable"]) await first.write(content(name));
  changeUnseen(`${folder}/torn`, "\0\0\0\0");
  change(folder, "edited", "mine");

  assert.equal(isUsableOutput(commandFor("other"), folder), false);
  assert.equal(isUsableOutput(commandFor("disk"), folder), true);
  const second = await openOutput(commandFor("disk"), folder);
  await second.write(content("torn"));
  const copy = await second.write(content("edited"));
  assert.equal(await second.finish(), 2);
  assert.deepEqual(textsOf(folder), {
    torn: "good",
    edited: "mine",
    unreadable: "good",
    [copy]: "good",
  });
  assert.match(warnings.join(), /^not verified(?=.*unreadable)(?=.*edited)(?!.*torn)/);
});
