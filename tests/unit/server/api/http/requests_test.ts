// JSON bodies that are damaged, or made to be costly.

import assert from "node:assert/strict";
import { batchBody } from "../../../../../shared/api/set_answers.ts";
import { fc } from "../../../../property.ts";
import * as v from "valibot";
import { hasCode } from "../../../../../shared/base/errors.ts";
import { setJsonBytesMax } from "../../../../../shared/base/limits.ts";
import { jsonDepthMax } from "../../../../../shared/base/request_limits.ts";
import { readJson } from "../../../../../server/api/http/requests.ts";
import { damaged, seeded } from "../../../../hostile_input.ts";

function requestOf(body: BodyInit): Request {
  const headers = { "content-type": "application/json" };
  return new Request("http://localhost/", { method: "POST", headers, body });
}

const listOf = (item: string, bytes: number) =>
  `[${`${item},`.repeat(Math.floor(bytes / (item.length + 1)) - 2)}${item}]`;
const json = fc.json({ maxDepth: 6, stringUnit: fc.constantFrom(...'[{,"\\a') });

Deno.test("readJson() reads any JSON, also with brackets and quotes in its strings", () =>
  fc.assert(
    fc.asyncProperty(json, async (text) => {
      assert.deepEqual(await readJson(requestOf(text), v.unknown()), JSON.parse(text));
    }),
    seeded(200),
  ));

Deno.test("readJson() has no other error for a damaged body than a short refusal", () =>
  fc.assert(
    fc.asyncProperty(damaged(json.map((text) => new TextEncoder().encode(text))), async (bytes) => {
      await readJson(requestOf(bytes), batchBody).catch((error) => {
        assert.ok(hasCode(error, "bad_request", "bad_setting"), String(error));
      });
    }),
    seeded(500),
  ));

Deno.test("readJson() refuses too many values and levels before it parses", async () => {
  const read = (text: string) => readJson(requestOf(text), batchBody, setJsonBytesMax);
  await assert.rejects(read(listOf("{}", setJsonBytesMax)), {
    code: "too_large",
    message: "Cannot read body: the JSON has over 1048576 values",
  });
  await assert.rejects(read("[".repeat(jsonDepthMax + 1)), { code: "too_large" });
  await assert.rejects(read(JSON.stringify("x".repeat(1_000_000))), ({ message }: Error) => {
    return message.length < 400;
  });
  const densest = await read(listOf('{"content":"0x"}', setJsonBytesMax));
  assert.ok(densest.length > 490_000, "every batch within the size limit is read");
});
