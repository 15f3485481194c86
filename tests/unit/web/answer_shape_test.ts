// Readers take their fields from the shapes of the API, and accept what later nodes may add.

import assert from "node:assert/strict";
import { fieldsOf } from "../../../shared/api/fields.ts";
import { foundFilesAnswer } from "../../../shared/api/file_answers.ts";
import { keyAnswer } from "../../../shared/api/key_answers.ts";
import { statusAnswer } from "../../../shared/api/node_answers.ts";
import { checkAnswer, readShape } from "../../../web/client/answer_shape.ts";
import { status } from "../../http/app_fixture.ts";

Deno.test("fieldsOf() accepts new fields and new values, and needs only its own fields", () => {
  const shape = fieldsOf(statusAnswer, ["state", "used", "workers"]);
  const workers = status.workers.map((worker) => ({ ...worker, state: "asleep" }));
  const picked = { state: "resting", used: 0.5, workers };
  const later = { ...picked, more: 1, workers: workers.map((each) => ({ ...each, more: 1 })) };
  assert.deepEqual(readShape(shape, later), picked);
  assert.throws(() => readShape(shape, { ...later, used: "0" }), /used is invalid/);
  assert.throws(() => readShape(shape, { used: 0, workers }), /state is invalid/);
});

Deno.test("fieldsOf() rejects a field that the shape lacks", () => {
  assert.throws(() => fieldsOf(keyAnswer, ["bytes"]));
});

Deno.test("checkAnswer() returns the response itself, with the fields and words of later releases", () => {
  const later = { items: [], unreadableBlocks: "asleep", more: 1 };
  assert.equal(checkAnswer(foundFilesAnswer, later), later);
  assert.throws(() => checkAnswer(foundFilesAnswer, { items: [{}] }), /items.0.name is invalid/);
});
