import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import { findDamage, type PageCheck } from "../../../../../server/platform/disk/page_check.ts";

const insert = `INSERT OR REPLACE INTO catalog
  VALUES ('file', 'ledger', 7, x'01', x'', 1, 1, 0, 0, x'', x'', NULL)`;

/** Damages the start of a catalog's only row, writes its record again, and checks the file. */
function checkAfterRewrite(damaged: string, isSlow = false): PageCheck {
  const path = Deno.makeTempFileSync();
  const run = <Result>(use: (database: DatabaseSync) => Result): Result => {
    using database = new DatabaseSync(path);
    return use(database);
  };
  try {
    run((database) => {
      database.exec(catalogMigrations.steps.join(";"));
      database.exec(insert);
    });
    // The table's page precedes those of its indexes.
    const bytes = Buffer.from(Deno.readFileSync(path));
    bytes.write(damaged, bytes.indexOf("fileledger"));
    Deno.writeFileSync(path, bytes);
    run((database) => database.exec(insert));
    return run((database) => findDamage(database, isSlow));
  } finally {
    Deno.removeSync(path);
  }
}

Deno.test("findDamage() leaves the wrong count of a catalog's index to a rebuild", () => {
  for (const damaged of ["filemedger", "filemedger\x08"]) {
    assert.deepEqual(checkAfterRewrite(damaged), { damage: undefined, hasMiscount: true });
  }
  assert.match(checkAfterRewrite("filemedger", true).damage ?? "", /index catalog_/);
});
