// What the terminal shows while it follows a job.

import assert from "node:assert/strict";
import { showJob } from "../../../../../../server/apps/cli/verbs/job_verbs.ts";
import { job } from "../../../../../http/fake_actions.ts";

Deno.test("showJob() shows the progress and remaining time of each step of a leave", async () => {
  const at = (note, done) => ({ ...job, note, timeLeftMs: null, bytes: { done, total: 20e12 } });
  const polls = [
    at("planning", 19e12),
    at("sending blocks", 2e12),
    at("sending blocks", 2.001e12),
    at("sending file metadata", 20e12),
    at("sending file metadata", 20e12),
    { ...job, state: "done" },
  ];
  const lines = [];
  await showJob({
    client: { json: () => polls.shift() },
    terminal: { columns: 80, complain: (line) => lines.push(line) },
    now: () => -10_000 * polls.length,
    signal: new AbortController().signal,
  }, job.id);
  assert.equal(lines.pop(), "sending file metadata\n");
  assert.match(lines.at(-1), /^sending blocks +10 % .* 100 MB\/s +2 d \d+ h left/);
});
