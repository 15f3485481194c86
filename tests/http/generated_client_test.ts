// A client that openapi-typescript generates from /api/openapi.json compiles, and works on a node.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import createClient, { entryUrl } from "../packages/openapi_fetch.ts";
import generate, { astToString } from "../packages/openapi_typescript.ts";
import ts from "../packages/typescript.ts";
import { withTeam } from "./team.ts";
import { tokenHeader } from "./token_fetch.ts";

/** What a user writes. It is both type-checked and run. */
const program = `
import type { Client } from "openapi-fetch";
import type { components, paths } from "./api.js";

export async function run(api: Client<paths>) {
  const path = { name: "notes/é 1.txt" };
  const raw = (body: unknown) => body;
  const put = await api.PUT("/api/files/{name}", {
    params: { path, query: { mtime: "5" }, header: { "If-None-Match": "*" } },
    body: "Hello",
    bodySerializer: raw,
  });
  const size: number | undefined = put.data?.size;
  const text = await api.GET("/api/files/{name}", { params: { path }, parseAs: "text" });
  const versions = await api.GET("/api/files/{name}", {
    params: { path, query: { view: "versions" } },
  });
  const move = await api.POST("/api/moves", { body: { from: "notes/", to: "diary/" } });
  const list = await api.GET("/api/files", { params: { query: { prefix: "diary/", limit: 5 } } });
  const removal = await api.DELETE("/api/folders", {
    params: { query: { name: "diary/", detach: true } },
  });
  const missing = await api.GET("/api/files/{name}", { params: { path } });
  const code: components["schemas"]["Problem"]["code"] | undefined = missing.error?.code;
  return {
    size,
    text: text.data,
    view: versions.response.headers.get("content-type"),
    moved: move.data?.files,
    names: list.data?.items.map(({ name }) => name),
    deleted: removal.data?.files,
    code,
  };
}

export function mistakes(api: Client<paths>, code: components["schemas"]["Problem"]["code"]) {
  // @ts-expect-error: there is no such view
  api.GET("/api/files/{name}", { params: { path: { name: "a" }, query: { view: "other" } } });
  // @ts-expect-error: the body lacks a field
  api.POST("/api/moves", { body: { from: "a" } });
  // @ts-expect-error: a switch is a boolean
  api.DELETE("/api/folders", { params: { query: { name: "a", detach: "yes" } } });
  // @ts-expect-error: there is no such code
  return code === "not_there";
}
`;

Deno.test("a client that is generated from the OpenAPI document compiles and works", () =>
  withTeam(async ({ admin, endpoint }) => {
    const folder = await Deno.makeTempDir({ prefix: "skyring-generated-" });
    try {
      const document = (await admin("GET /api/openapi.json")).json;
      const types = astToString(await generate(document, { silent: true }));
      await Deno.writeTextFile(join(folder, "api.ts"), types);
      await Deno.writeTextFile(join(folder, "program.ts"), program);
      assert.deepEqual(typeErrors(join(folder, "program.ts")), []);
      const { run } = await import(pathToFileURL(join(folder, "program.ts")).href);
      assert.deepEqual(await run(createClient({ baseUrl: endpoint, headers: tokenHeader })), {
        size: 5,
        text: "Hello",
        view: "application/json",
        moved: 1,
        names: ["diary/é 1.txt"],
        deleted: 1,
        code: "not_found",
      });
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  }));

function typeErrors(path: string): string[] {
  const typesOf = (
    name: string,
  ): string[] => [createRequire(entryUrl).resolve(name).replace(/\.[cm]js$/, ".d.mts")];
  const program = ts.createProgram([path], {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    types: [],
    lib: ["lib.es2020.d.ts", "lib.dom.d.ts"],
    module: ts.ModuleKind.Preserve,
    paths: {
      "openapi-fetch": typesOf("openapi-fetch"),
      "openapi-typescript-helpers": typesOf("openapi-typescript-helpers"),
    },
  });
  return ts.getPreEmitDiagnostics(program)
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"));
}
