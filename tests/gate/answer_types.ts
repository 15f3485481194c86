// A value that a declaration lacks must be a type error, in handlers, clients and readers. Tests
// are not type-checked, so the gate's type check names this file. Nothing runs it.

import { emptyApp } from "../../server/api/app/routes.ts";
import { serve } from "../../server/api/app/serve.ts";
import { jsonResponse } from "../../server/api/http/responses.ts";
import { declareApi } from "../../shared/api/endpoint.ts";
import { fieldsOf, text } from "../../shared/api/fields.ts";
import { keyAnswer } from "../../shared/api/key_answers.ts";
import { onOff, required } from "../../shared/api/parameters.ts";
import { requestFor } from "../../web/client/api_call.ts";

const { read } = declareApi("Examples", {
  read: {
    at: "GET /examples/:id",
    summary: "",
    access: "admin",
    params: { id: required(text, "") },
    query: { pause: onOff("") },
    gives: keyAnswer,
  },
});
const otherFields = { key: "a", type: "", modifiedAt: 2, etag: null };

serve(emptyApp(), read, ({ query }) => jsonResponse({ ...otherFields, size: query.pause ? 1 : 0 }));
// @ts-expect-error: the schema calls it size
serve(emptyApp(), read, () => jsonResponse({ ...otherFields, bytes: 1 }));

const params = { id: "a" };
requestFor(read, { params, query: { pause: true } });
// @ts-expect-error: the path needs `id`
requestFor(read, {});
// @ts-expect-error: a switch is a boolean
requestFor(read, { params, query: { pause: "1" } });
// @ts-expect-error: there is no such switch
requestFor(read, { params, query: { pauze: true } });
// @ts-expect-error: it takes no body
requestFor(read, { params, json: {} });

fieldsOf(keyAnswer, ["size"]);
// @ts-expect-error: the schema calls it size
fieldsOf(keyAnswer, ["bytes"]);
