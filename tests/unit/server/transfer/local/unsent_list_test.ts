import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import {
  extendUnsent,
  formerPatternFinder,
  readUnsent,
  shortenUnsent,
  unsentListName,
} from "../../../../../server/transfer/local/unsent_list.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { change } from "../../sync/synced_folders.ts";

const name = "Schlüssel.txt";

function withholds(folder: string, one: string): boolean {
  const list = { ...readUnsent(folder), folder, above: "" };
  return list.names.includes(one) || formerPatternFinder([list])(one) !== undefined;
}

Deno.test("readUnsent() withholds what an edited line may mean", () =>
  inFolder((folder) => {
    const lines = [
      ...[`/${name} `, `  /${name}`, `\t/${name}\u00a0`, name, `./${name}`, `\\${name}`],
      ...[
        `"/${name}"`,
        `/${name} # private`,
        `/${name}/`,
        `- /${name}`,
        "/*.txt",
        "/Schl?ssel.txt",
      ],
      ...[`/${name.normalize("NFD")}`, ` Pattern  ["*.txt"] `, `/other\r/${name}`],
    ];
    for (const line of lines) {
      change(folder, unsentListName, `\ufeff# a comment\r\n${line}\r\n`);
      const found = [withholds(folder, name), withholds(folder, "main.c")];
      assert.deepEqual([...found, readUnsent(folder).fault], [true, false, undefined], line);
    }
  }));

Deno.test("readUnsent() takes a line literally if a file has that name", () =>
  inFolder((folder) => {
    const names = ["notes #old", "a*", "\ufffd"];
    for (const one of names) change(folder, one, "");
    extendUnsent(folder, { names });
    assert.deepEqual(readUnsent(folder), { names, patterns: [], fault: undefined });
  }));

Deno.test("an unusable line is reported, and survives changes to its list", () =>
  inFolder((folder) => {
    const contents = [
      Buffer.from(`/a\n/${name}\n`, "latin1"),
      Buffer.from("/a\npattern [“*.env”]\n"),
      Buffer.from('/a\npattern ["*.env"\n'),
      Buffer.from("/a\n/b\n", "utf16le"),
    ];
    for (const content of contents) {
      Deno.writeFileSync(join(folder, unsentListName), content);
      assert.match(readUnsent(folder).fault ?? "", /\.skyring-unsent, line [12] is corrected: /);
      shortenUnsent(folder, readUnsent(folder));
      extendUnsent(folder, { names: ["more"] });
      assert.notEqual(readUnsent(folder).fault, undefined);
    }
  }));

Deno.test("shortenUnsent() keeps a doubtful line while one of its meanings is needed", () =>
  inFolder((folder) => {
    change(folder, unsentListName, "/a \n/b\n");
    shortenUnsent(folder, { names: ["a ", "b"], patterns: [] });
    assert.deepEqual(readUnsent(folder).names, ["a ", "a"]);
  }));
