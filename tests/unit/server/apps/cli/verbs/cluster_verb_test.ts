// `cluster remove` asks before files become unreadable, also when nobody can tell.

import assert from "node:assert/strict";
import { planShape } from "../../../../../../shared/api/job_answers.ts";
import { exampleOf } from "../../../../../answer_example.ts";
import { withVerbs } from "../verb_bench.ts";

Deno.test("cluster remove asks when others may lack the node's blocks", async () => {
  let plan = () => Response.json({ plan: exampleOf(planShape, { lost: 2, below: 2 }) });
  let state = "running";
  const removed: string[] = [];
  await withVerbs(async ({ run, answers }) => {
    const remove = () => run("cluster", "remove", "node-1");
    await assert.rejects(remove(), /Cannot remove node-1: the node has the only copy of 2 blocks/);
    plan = () => {
      const problem = { code: "read_only", detail: "no majority", title: "", status: 409 };
      return Response.json(problem, { status: 409 });
    };
    await assert.rejects(remove(), /the safety check failed .*might become unreadable/);
    plan = () => Response.json({ plan: exampleOf(planShape, { lost: 0, endsBackups: ["usb"] }) });
    await assert.rejects(remove(), /no node would run the backup to usb afterwards/);
    assert.deepEqual(removed, []);
    answers.push("y");
    assert.match((await remove()).complaints, /Remove node-1\?/);
    state = "stopped";
    await remove();
    state = "running";
    plan = () => Response.json({ plan: exampleOf(planShape, { lost: 0, below: 9 }) });
    await remove();
    assert.equal(removed.length, 3);
  }, ({ method, url }) => {
    const { pathname } = new URL(url);
    if (method === "DELETE") {
      removed.push(pathname);
      return new Response(null, { status: 204 });
    }
    if (pathname.endsWith("/leave")) return plan();
    const row = { name: "node-1", state, pid: 1, starts: 1, linePort: 1, http: "" };
    return Response.json({ items: [row] });
  });
});
