import assert from "node:assert/strict";
import { join } from "node:path";
import { findOpenDocuments } from "../../../../server/sync/open_documents.ts";
import { tempFolder } from "../../../temp_folder.ts";
import { change } from "./synced_folders.ts";

Deno.test("findOpenDocuments() needs proof if an owner file fits several files", async () => {
  await using temp = await tempFolder();
  const owners = ["~$-minutes.docx", "~$budget.docx", "~$nual plan.docx"];
  const documents = ["01-minutes", "02-minutes", "budget", "Q1budget", "Annual plan"];
  for (const name of [...owners, ...documents.map((one) => `${one}.docx`)]) {
    change(temp.path, name, "");
  }
  const scanner = { ownerFiles: new Map(owners.map((name) => [name, name])) };
  const find = () => findOpenDocuments({ root: temp.path, scanner });
  assert.deepEqual(find(), ["Annual plan.docx"]);
  if (Deno.build.os !== "linux") return;
  using _minutes = Deno.openSync(join(temp.path, "02-minutes.docx"));
  using _budget = Deno.openSync(join(temp.path, "Q1budget.docx"));
  assert.deepEqual(find(), ["02-minutes.docx", "Q1budget.docx", "Annual plan.docx"]);
});
