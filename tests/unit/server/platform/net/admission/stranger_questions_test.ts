import assert from "node:assert/strict";
import type { Stream } from "@libp2p/interface";
import {
  strangerQuestionsBurst,
  strangerQuestionsPerSecond,
} from "../../../../../../shared/base/connection_limits.ts";
import { createQuestionDoor } from "../../../../../../server/platform/net/admission/stranger_questions.ts";

Deno.test("createQuestionDoor() takes so many questions of all strangers in a second", () => {
  let now = 0;
  const accept = createQuestionDoor(() => now);
  const stream = new EventTarget() as unknown as Stream;
  const taken = () => Array.from({ length: 1_000 }, () => accept(stream)).filter(Boolean).length;
  assert.ok(taken() <= strangerQuestionsBurst + 1);
  assert.equal(taken(), 0);
  now += 1_000;
  assert.equal(taken(), strangerQuestionsPerSecond, "refused questions are not held against it");
});
