// The packed client library in workerd, with the same tests as in Deno, Node.js and Chromium.

import assert from "node:assert/strict";
import { join } from "node:path";
import { builtPackage } from "../e2e/built_command.ts";
import { workerd } from "../edge/runtimes.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { run, withClientCases } from "./client_package.ts";
import { withClientServer } from "./client_server.ts";

const script = `
import * as lib from "./client/skyring.js";
import { runCases } from "./cases.js";
export default {
  async fetch({ method }, { url, token }) {
    return Response.json(method === "POST" && await runCases({ lib, url, token }));
  },
};`;

Deno.test(
  needing(["workerd"], "the packed client works in workerd"),
  () =>
    withClientCases(async (folder) => {
      await Deno.symlink(join(builtPackage(), "client"), join(folder, "client"));
      await Deno.writeTextFile(join(folder, "main.js"), script);
      await run(folder, ["bundle", "--platform", "browser", "-o", "worker.js", "main.js"]);
      await withClientServer(async (url) => {
        await using worker = await workerd(join(folder, "worker.js"), { url, token: testToken });
        const results = await (await fetch(worker.url, { method: "POST" })).json();
        assert.ok(results.length > 5);
        assert.deepEqual(results.filter(([, failure]) => failure !== ""), []);
      });
    }),
);
