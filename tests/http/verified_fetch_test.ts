// Helia's verified-fetch reads from a node, and checks every block itself. It runs as a program of
// its own: its many dependencies stay out of this project's lock file. They are downloaded from
// npm, so `deno task ok` leaves these tests to the rest of the gate.

import assert from "node:assert/strict";
import { createHttpServer } from "../../server/api/http/server.ts";
import { freePort } from "../e2e/free_port.ts";
import { needing } from "../gate/needs.ts";
import { files, openFolders } from "./ipfs_folders.ts";
import { unreadLog } from "./test_logs.ts";

const program = `
import { Buffer } from "node:buffer";
import process from "node:process";
import { createVerifiedFetch } from "npm:@helia/verified-fetch@8.0.4";
// Its routing client cancels an answer that it still reads, and nobody catches that error.
addEventListener("unhandledrejection", (event) => event.preventDefault());
const [results, gateway, ...requests] = process.argv.slice(2);
const local = { allowLocal: true, allowInsecure: true };
const fetch = await createVerifiedFetch({ gateways: [gateway], routers: [gateway], ...local });
for (const request of requests) {
  const { url, headers } = JSON.parse(request);
  const answer = await fetch(url, { headers, ...local });
  const body = Buffer.from(await answer.arrayBuffer()).toString("base64");
  const line = JSON.stringify({ status: answer.status, body });
  Deno.writeTextFileSync(results, line + "\\n", { append: true });
}
process.exit();
`;

interface Request {
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
}

async function run(gateway: string, requests: readonly Request[]) {
  const folder = await Deno.makeTempDir();
  // The results have a file of their own, because the program's dependencies may also print.
  const [file, results] = [`${folder}/program.mjs`, `${folder}/results`];
  await Deno.writeTextFile(file, program);
  try {
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [
        ...["run", "--quiet", "--no-config", "--no-lock", "-A", file, results, gateway],
        ...requests.map((request) => JSON.stringify(request)),
      ],
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).output();
    assert.ok(success, new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr));
    return (await Deno.readTextFile(results)).trim().split("\n").map((line) => {
      const { status, body }: { status: number; body: string } = JSON.parse(line);
      return { status, bytes: Uint8Array.fromBase64(body) };
    });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

for (const shards of [false, true]) {
  const what = shards ? "folders in shards" : "folders";
  Deno.test(needing(["npm"], `verified-fetch reads files, ranges and ${what}`), async () => {
    const port = freePort();
    const { app, root } = await openFolders({ shards, port });
    const server = createHttpServer(
      async (request, connection) => await app.fetch(request, connection),
      { host: "127.0.0.1", port, log: unreadLog },
    );
    await server.start();
    try {
      const url = (path: string) => `ipfs://${root}/${encodeURI(path)}`;
      const long = "docs/a long one.bin";
      const [whole, part, page, folder] = await run(`http://127.0.0.1:${port}`, [
        { url: url(long) },
        { url: url(long), headers: { range: "bytes=250-600" } },
        { url: url("site/") },
        { url: url("docs/"), headers: { accept: "application/vnd.ipld.car" } },
      ]);
      const content = files.get(long) ?? new Uint8Array();
      assert.deepEqual(whole?.bytes, content);
      assert.equal(part?.status, 206);
      assert.deepEqual(part.bytes, content.slice(250, 601));
      assert.equal(new TextDecoder().decode(page?.bytes), "<h1>Home</h1>");
      assert.equal(folder?.status, 200);
    } finally {
      await server.stop();
    }
  });
}
