import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { prepareOnce } from "../../../../../server/platform/disk/sqlite_statement.ts";

Deno.test("a statement with a limit gives that many rows, and is not planned at each use", () => {
  using database = new DatabaseSync(":memory:");
  database.exec("CREATE TABLE t (n INTEGER PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3), (4)");
  for (const limit of ["?", "?2"]) {
    const statement = prepareOnce(
      database,
      `SELECT n FROM t WHERE n > ? ORDER BY n LIMIT ${limit}`,
    );
    const read = (most: bigint) => statement.all(1, most).map(({ n }) => n);
    // SQLite asks the authorizer whenever it plans.
    let asked = 0;
    database.setAuthorizer(() => (asked++, 0));
    assert.deepEqual(read(1n), [2]);
    const atFirst = asked;
    assert.deepEqual([read(2n), read(0n), read(9n)], [[2, 3], [], [2, 3, 4]]);
    assert.equal(asked, atFirst);
  }
});
