// Nodes that nobody introduced find each other in their home, and become one pool. As many more of
// both kinds as wanted: tests/soak/gathering_test.ts.

import { repetitions } from "../repetitions.ts";
import { Gathering } from "./gathering.ts";

const [founders, latecomers] = repetitions({ gate: [3, 2], exhaustive: [4, 4] });

Deno.test("fresh nodes become one pool, and a pool with files takes in several at once", () =>
  Gathering.with(async (gathering) => {
    const first = await gathering.start(founders);
    await gathering.together([]);
    await gathering.fill(first.slice(0, 2));
    await gathering.start(latecomers);
    await gathering.together(first.slice(0, 2));
  }));
