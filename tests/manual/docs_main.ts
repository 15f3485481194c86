// `deno task docs`: writes the pages of the manual that are made from tables.

import { join } from "node:path";
import { root } from "./pages.ts";
import { makeReferencePages } from "./reference_pages.ts";

for (const { path, text } of await makeReferencePages()) {
  await Deno.writeTextFile(join(root, path), text);
  console.log(`wrote ${path}`);
}
