// A field that a response's schema lacks must be a type error, in handlers and in readers. Tests
// are not type-checked, so the gate's type check names this file. Nothing runs it.

import { emptyApp, route } from "../../server/api/app/routes.ts";
import { jsonResponse } from "../../server/api/http/responses.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { keyAnswer } from "../../shared/api/key_answers.ts";

const otherFields = { key: "a", type: "", modifiedAt: 2, etag: null };

route(emptyApp(), "GET /right", {
  summary: "",
  gives: keyAnswer,
  handle: () => jsonResponse({ ...otherFields, size: 1 }),
});
route(emptyApp(), "GET /renamed", {
  summary: "",
  gives: keyAnswer,
  // @ts-expect-error: the schema calls it size
  handle: () => jsonResponse({ ...otherFields, bytes: 1 }),
});

fieldsOf(keyAnswer, ["size"]);
// @ts-expect-error: the schema calls it size
fieldsOf(keyAnswer, ["bytes"]);
