import assert from "node:assert/strict";
import { withVerbs } from "../verb_bench.ts";

Deno.test("access --revoke revokes every key that it names, even after an unknown one", () =>
  withVerbs(async ({ run, warnings }) => {
    const ids = [];
    while (ids.length < 5) ids.push(/^id +(\S+)/m.exec((await run("access")).said)[1]);
    await run("access", "--revoke", ids[0], ids[1], `--revoke=${ids[2]}`);
    await assert.rejects(run("access", "--revoke", "unknown", ids[3]), {
      exitCode: 3,
      message: "Cannot revoke 1 of 2 keys: see above",
    });
    assert.match(warnings.join(), /Cannot revoke unknown: it is not an access key$/);
    assert.deepEqual((await run("access", "--list")).said.match(/^\S+/gm), [ids[4]]);
  }));
