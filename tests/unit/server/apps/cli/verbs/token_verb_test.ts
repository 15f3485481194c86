import assert from "node:assert/strict";
import { statusAnswer } from "../../../../../../shared/api/node_answers.ts";
import { exampleOf } from "../../../../../answer_example.ts";
import { checkout } from "../../../../../e2e/node_child.ts";
import { inFolder } from "../../../../../temp_folder.ts";

/** A server that refuses the requests for which `refuses` is true, and takes all others. */
function serve(refuses: (request: Request) => boolean) {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    if (!refuses(request)) {
      return Response.json({ ...exampleOf(statusAnswer), ok: true, unconfirmed: [] });
    }
    const problem = { code: "unauthorized", detail: "wrong token" };
    const headers = { "content-type": "application/problem+json" };
    return Response.json(problem, { status: 401, headers });
  });
}

Deno.test("token --new --quiet prints the token, and names an address that refuses it", () =>
  inFolder(async (folder) => {
    const sent = new Set<string | null>();
    await using first = serve(() => false);
    await using told = serve(({ headers }) => {
      sent.add(headers.get("authorization"));
      return [null, "Bearer earlier"].includes(headers.get("authorization"));
    });
    await using gateway = serve(() => true);
    const urls = [first, told, gateway].map(({ addr }) => `http://127.0.0.1:${addr.port}`);
    const program = ["run", "--quiet", "--no-check", "-A", "server/apps/cli/main.ts"];
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [...program, "token", "--new", "--quiet"],
      cwd: checkout,
      env: { SKYRING_HOME: folder, SKYRING_NODE: urls.join(), SKYRING_TOKEN: "earlier" },
    }).output();
    const text = new TextDecoder().decode(stderr);
    assert.deepEqual(text.match(/\S+(?= was not updated)/g), [urls[2]], text);
    const token = new TextDecoder().decode(stdout).trim();
    assert.ok(token !== "earlier" && sent.has(`Bearer ${token}`), `it printed "${token}"`);
  }));
