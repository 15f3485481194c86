// `skyring login` on a computer without a node: its home folder is empty, and it knows no token.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { learnedPath, readLearned, saveLearned } from "../../server/command/learned_addresses.ts";
import { readLogin, writeLogin } from "../../server/command/login_file.ts";
import { proveAddress } from "../../server/api/app/pool_addresses.ts";
import { sign } from "../../server/engine/access/auth/signing.ts";
import { addressProofHeader } from "../../shared/api/pool_addresses.ts";
import { untilWhole } from "../lab/lab_pool.ts";
import { testToken } from "../http/token_fetch.ts";
import { tempFolder } from "../temp_folder.ts";
import { skyringCommand } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import { NodeChild } from "./node_child.ts";

async function skyring(home: string, args: readonly string[], input = "") {
  const child = skyringCommand(args, {
    home,
    cwd: dirname(home),
    stdin: input === "" ? "null" : "piped",
  }).spawn();
  if (input !== "") await new Blob([input]).stream().pipeTo(child.stdin);
  const { code, stdout, stderr } = await child.output();
  return { code, text: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
}

Deno.test("login stores what works, later verbs fail over, and logout forgets", async () => {
  await using temp = await tempFolder();
  const nodeNamed = (name: string) =>
    new NodeChild({
      name,
      folder: temp.path,
      port: freePort(),
      p2pPort: freePort(),
      flags: ["--no-mdns"],
    });
  const [node, stranger] = [nodeNamed("Küche"), nodeNamed("stranger")];
  const second = nodeNamed("second");
  const ownToken = "the-second-has-its-own";
  const off = `127.0.0.1:${freePort()}`;
  const home = join(temp.path, "laptop");
  const expect = async (code: number, pattern: RegExp, args: readonly string[], input?: string) => {
    const said = await skyring(home, args, input);
    assert.match(said.text, pattern);
    assert.equal(said.code, code, said.text);
  };
  try {
    await Promise.all([
      node.start(),
      stranger.start(["--group=other"]),
      second.start([`--join=127.0.0.1:${node.options.port}`, `--token=${ownToken}`]),
    ]);
    await Promise.all([untilWhole([node, second]), untilWhole([stranger])]);
    await expect(5, /requires a token/, ["login", node.url]);
    await expect(1, /Cannot log in to/, ["login", off, `--token=${testToken}`]);
    await expect(2, /different pools/, ["login", node.url, stranger.url, `--token=${testToken}`]);
    await expect(3, /Not logged in/, ["login"]);
    await expect(
      0,
      /saved anyway/,
      ["login", off, second.url, node.url, "--token-stdin"],
      `${testToken}\r\n${ownToken}\r\n`,
    );
    const file = join(home, "login.json");
    assert.equal((Deno.statSync(file).mode ?? 0) & 0o777, 0o600);
    await expect(5, /does not accept this token/, ["login", node.url, "--token=wrong"]);
    await expect(0, /hello\.txt/, ["push", "-", "hello.txt"], "Hello");
    // A login as 0.7.0 saved it learns the other node from its first command.
    const saved = await Deno.readTextFile(file);
    await writeLogin(home, { urls: [second.url], tokens: { [second.url]: testToken } });
    await expect(0, /^logged in to \S+\n$/, ["login"]);
    await untilWhole([node, second]);
    await expect(0, /hello\.txt/, ["ls"]);
    await expect(0, new RegExp(`other nodes of the pool: ${node.url}`), ["login"]);
    assert.equal((Deno.statSync(learnedPath(home)).mode ?? 0) & 0o777, 0o600);
    // The request after the one that learns the addresses also pins the typed one.
    await expect(0, /hello\.txt/, ["ls"]);
    await second.stop();
    await expect(0, /^Hello$/, ["pull", "hello.txt", "-"]);
    await expect(1, /no node of this pool responds/, ["ls", "--node", second.url]);
    const sent = new Set<string | null>();
    {
      const place = { hostname: "127.0.0.1", port: second.options.port, onListen: () => {} };
      await using _squatter = Deno.serve(place, ({ headers }) => {
        sent.add(headers.get("authorization"));
        return Response.json({ ok: true });
      });
      await expect(0, /^Hello$/, ["pull", "hello.txt", "-"]);
      await expect(1, /cannot prove that it belongs/, ["ls", "--node", second.url]);
    }
    assert.deepEqual([...sent], [null]);
    await Deno.writeTextFile(file, saved);
    await expect(0, /^Hello$/, ["pull", "hello.txt", "-"]);
    await expect(0, /Küche +alive/, ["nodes"]);
    await expect(5, /login URL/, ["ls", "--node", stranger.url]);
    await Deno.writeTextFile(file, "{");
    await expect(2, /it is damaged/, ["ls"]);
    await expect(0, /logged out/, ["logout"]);
    assert.equal(existsSync(learnedPath(home)), false);
    await expect(5, /login URL/, ["ls", "--node", node.url]);
  } finally {
    await Promise.all([node.end(), stranger.end(), second.end()]);
  }
});

Deno.test("token --new skips a retired address, and keeps the learned ones", async () => {
  await using home = await tempFolder();
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  const keys: string[] = [];
  await using stranger = Deno.serve(options, ({ headers }) => {
    keys.push(headers.get("authorization") ?? "");
    return new Response("", { status: 401 });
  });
  await using node = Deno.serve(options, ({ headers, url }) => {
    const challenge = { text: headers.get(addressProofHeader) ?? "", host: new URL(url).host };
    const proof = { [addressProofHeader]: proveAddress(challenge, ["key"]) };
    return Response.json({ unconfirmed: [] }, { headers: proof });
  });
  const source = `http://127.0.0.1:${stranger.addr.port}`;
  const [urls, id] = [[`http://127.0.0.1:${node.addr.port}`], "0".repeat(32)];
  const login = { urls: [source], tokens: { [source]: testToken } };
  const first = { urls: [source], id, secret: sign(`client ${id}`, "key", "hex") };
  const state = { ...first, first, urls, source, retired: [source] };
  await writeLogin(home.path, login);
  saveLearned(home.path, { login, state });
  const { code, text } = await skyring(home.path, ["token", "--new", "--json"]);
  assert.equal(code, 0, text);
  assert.equal(keys.join(""), "");
  const changed = readLogin(home.path);
  assert.equal(changed?.tokens[source], JSON.parse(text).token);
  assert.deepEqual(changed && readLearned(home.path, changed)?.urls, urls);
});
