// Every route and every operation of S3 and WebDAV, as a stranger, as a member without the right
// and as a reader. Then every way to content that needs no name.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { mayUse } from "../../server/api/app/routes.ts";
import { operations } from "../../server/api/s3/operations.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { codeOf } from "./s3_server.ts";
import { type Ask, type Person, type Team, withTeam } from "./team.ts";

const diary = "anna/diary.txt";
const words = "the words of her diary";
/** No request names these, so no answer may. */
const unnamed = /unnamed|the words of her/;

interface Office extends Team {
  readonly anna: Person;
  /** He has only his own folder. */
  readonly bob: Person;
  /** She may read anna/. */
  readonly rita: Person;
  readonly cid: string;
  /** All that a refused request must leave as it is. */
  snapshot(): Promise<string>;
}

function withOffice(use: (office: Office) => Promise<void>): Promise<void> {
  return withTeam(async (team) => {
    const [anna, bob] = [await team.add("anna"), await team.add("bob")];
    const rita = await team.add("rita", { grants: [{ folder: "anna", access: "read" }] });
    await anna(`PUT /api/files/${diary}`, { body: `${words}, at first` });
    const { json: { cid } } = await anna(`PUT /api/files/${diary}`, { body: words });
    for (const name of ["unnamed", "unnamed-deleted"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    await anna("DELETE /api/files/anna/unnamed-deleted");
    await team.admin("PUT /api/kv/unnamed", { body: "unnamed" });
    const paths = [
      "files",
      "trash",
      "groups",
      "buckets",
      "access",
      "kv",
      "users/anna/keys",
      "users",
    ];
    const snapshot = async () => {
      const answers = await Promise.all(paths.map((path) => team.admin(`GET /api/${path}`)));
      // A key's use is noted in the background.
      return answers.map(({ text }) => text.replace(/,"usedAt":\w+/g, "")).join("\n");
    };
    await use({ ...team, anna, bob, rita, cid, snapshot });
  });
}

/** Requests for a route that aim at anna's file in every way that a route may take one. */
function requestsFor({ method, path }: { method: string; path: string }, office: Office) {
  const { cid, anna } = office;
  const fields = { name: diary, names: diary, prefix: "anna/", folder: "anna/", cid, id: "null" };
  const paths = (path.startsWith("/ipfs") ? [cid] : [diary, "anna/"]).map((rest) =>
    path.replace(/:\w+\{(\w+)[^}]*\}/, "$1").replace(":cid", cid).replace(":id", anna.key.id)
      .replace(/:\w+/g, "anna").replace("*", rest)
  );
  const bodies = method === "GET" ? [undefined] : [
    new URLSearchParams({ ...fields, to: "bob/x", label: "x" }),
    { from: diary, to: "bob/x" },
    { name: diary },
    { names: [diary] },
    { label: "x" },
    { replicas: 2 },
  ];
  const queries = ["", `?${new URLSearchParams({ ...fields, q: "txt" })}`];
  return [...new Set(paths)].flatMap((one) =>
    queries.flatMap((query) => bodies.map((body) => [`${method} ${one}${query}`, body] as const))
  );
}

Deno.test("no route gives a stranger or a member what is foreign, or lets a reader change it", () =>
  withOffice(async (office) => {
    const { app, stranger, bob, rita, snapshot } = office;
    const before = await snapshot();
    const member = (await bob("GET /api/me")).json;
    const routes = app.routes.filter(({ method }) => method !== "ALL" && method !== "OPTIONS");
    assert.ok(routes.length > 120);
    for (const route of routes) {
      const access = app.access.get(`${route.method} ${route.path}`);
      const isOpened = mayUse(member, access) || route.path === "/";
      const all = requestsFor(route, office);
      for (const [request, body] of isOpened ? all : all.slice(0, 1)) {
        const asked = { ...(body && { body }), headers: { accept: "text/html" } };
        const answers = [await stranger(request, asked), await bob(request, asked)];
        for (const { text } of answers) assert.doesNotMatch(text, unnamed, request);
        if (access === "public") {
          assert.doesNotMatch(answers[0]?.text ?? "", /valid token is/, request);
        } else {
          assert.ok([401, 403].includes(answers[0]?.status ?? 0), request);
          if (!isOpened) assert.equal(answers[1]?.status, 403, request);
        }
        if (route.method !== "GET") await rita(request, asked);
      }
    }
    assert.equal(await snapshot(), before);
  }));

Deno.test("no operation of WebDAV passes the rights", () =>
  withOffice(async ({ stranger, anna, bob, rita, snapshot }) => {
    const before = await snapshot();
    const methods = (await anna("OPTIONS /dav/")).headers.get("allow")?.split(", ") ?? [];
    assert.equal(methods.length, 12);
    const bodies: Record<string, string> = {
      PUT: "x",
      LOCK: '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
        "<locktype><write/></locktype></lockinfo>",
      PROPPATCH: '<propertyupdate xmlns="DAV:"><set><prop><a xmlns="x">b</a></prop></set>' +
        "</propertyupdate>",
    };
    for (const method of methods.filter((one) => one !== "OPTIONS")) {
      for (const path of [diary, "anna/", "anna/new"]) {
        const body = bodies[method];
        const headers = { destination: "/dav/anna/copy", depth: "0", "lock-token": "<urn:x>" };
        const asked = { headers, ...(body && { body }) };
        const request = `${method} /dav/${path}`;
        assert.equal((await stranger(request, asked)).status, 401, request);
        const refused = await bob(request, asked);
        assert.ok(refused.status >= 400, `${request}: ${refused.status}`);
        assert.doesNotMatch(refused.text, unnamed);
        const { status, text } = await rita(request, asked);
        if (/^(GET|HEAD|PROPFIND)$/.test(method)) {
          if (path === diary) assert.ok(status < 300, request);
        } else assert.ok(status >= 400 || /403 Forbidden/.test(text), `${request}: ${status}`);
      }
    }
    const out = { headers: { destination: "/dav/rita/moved" } };
    for (const path of [diary, "anna/"]) {
      assert.equal((await rita(`MOVE /dav/${path}`, out)).status, 403);
    }
    const top = await bob("PROPFIND /dav/", { headers: { depth: "1" } });
    assert.deepEqual(top.text.match(/\/dav\/[^<]*/g), ["/dav/", "/dav/bob/"]);
    assert.equal(await snapshot(), before);
  }));

Deno.test("no operation of S3 passes the rights", () =>
  withOffice(async ({ clientOf, anna, bob, rita, snapshot }) => {
    const input = { Bucket: "anna", Key: "diary.txt" };
    const begun = await clientOf(anna.key).send(new sdk.CreateMultipartUploadCommand(input));
    const before = await snapshot();
    const clients = [{ ...anna.key, secret: "wrong" }, bob.key, rita.key].map(clientOf);
    for (const { name, right } of operations.filter(({ on }) => on !== "service")) {
      const command = name.replace(/^(DeleteBucketLifecycle).*/, "$1");
      const Command = Reflect.get(sdk, `${command}Command`) as typeof sdk.GetObjectCommand;
      const more = {
        ...input,
        UploadId: begun.UploadId,
        Delete: { Objects: [{ Key: input.Key }] },
        ...(/^(PutObject|UploadPart)$/.test(name) && { Body: "x" }),
        ...(/Copy/.test(name) && { CopySource: diary }),
        ...(/^UploadPart/.test(name) && { PartNumber: 1 }),
      };
      const [stranger, member, reader] = await Promise.all(
        clients.map((client) =>
          client.send(new Command(more)).then(() => 200, (error) => error.$metadata.httpStatusCode)
        ),
      );
      assert.deepEqual([stranger, member], [403, 403], name);
      // One refuses each key in its answer, and the other finds that the bucket is there.
      const changesNothing = name === "DeleteObjects" || name === "CreateBucket";
      assert.equal(reader === 403, right !== "read" && !changesNothing, `${name}: ${reader}`);
    }
    const s3 = clientOf(bob.key);
    const { Buckets = [] } = await s3.send(new sdk.ListBucketsCommand());
    assert.deepEqual(Buckets.map(({ Name }) => Name), ["bob"]);
    const copy = { Bucket: "bob", Key: "x", CopySource: diary };
    assert.equal(await codeOf(s3.send(new sdk.CopyObjectCommand(copy))), "AccessDenied");
    const { UploadId } = await s3.send(new sdk.CreateMultipartUploadCommand(copy));
    const part = new sdk.UploadPartCopyCommand({ ...copy, UploadId, PartNumber: 1 });
    assert.equal(await codeOf(s3.send(part)), "AccessDenied");
    assert.equal(await snapshot(), before);
    await clientOf(rita.key).send(new sdk.CopyObjectCommand({ ...copy, Bucket: "rita" }));
    assert.equal((await rita("GET /api/files/rita/x")).text, words);
  }));

Deno.test("a CID opens only what a member may read by a name", () =>
  withOffice(async ({ admin, anna, bob, rita, cid, keyOf, state }) => {
    state.holders = ["node-1"];
    const absent = "bafkreibnoelefnzgwbcacyt4vh52ymxvzbjq7mmqhtcnwarfq4lzegsiqe";
    await bob("PUT /api/files/bob/own", { body: "own" });
    const ways = (cid: string) => [
      `GET /ipfs/${cid}`,
      `GET /ipfs/${cid}?format=raw`,
      `GET /ipfs/${cid}?format=car`,
      `GET /api/blocks/${cid}`,
      `HEAD /api/blocks/${cid}`,
      `PUT /api/files/bob/x?from=${cid}`,
      `PUT /api/files/bob/x?from=${cid}&formerly=bob/own`,
      `GET /api/files/bob/own?version=${cid}`,
    ];
    const told = async (ask: Ask, cid: string) => {
      const answers = [];
      for (const way of ways(cid)) answers.push(await ask(way));
      return answers.map(({ status, text }) => `${status} ${text.replaceAll(cid, "")}`);
    };
    assert.deepEqual(await told(bob, cid), await told(bob, absent));
    for (const answer of await told(bob, cid)) assert.match(answer, /^404/);
    const cached = { headers: { "cache-control": "only-if-cached" } };
    assert.equal((await bob(`GET /ipfs/${cid}`, cached)).status, 412);
    const batch = ["POST /api/backup/blocks", { body: { cids: [cid] } }] as const;
    assert.equal((await bob(...batch)).text, "\0\0\0\0");
    assert.ok((await rita(...batch)).text.endsWith(words));
    // This key has been told no CID, as at another node.
    const reader = await keyOf("rita", { access: "read" });
    assert.equal((await reader(`HEAD /api/blocks/${cid}?quick=1`)).status, 404);
    assert.equal((await admin(`HEAD /api/blocks/${cid}?quick=1`)).status, 200);
    assert.equal((await reader(`GET /ipfs/${cid}`)).text, words);
    assert.equal((await rita(`HEAD /api/blocks/${cid}`)).status, 200);
    assert.equal((await rita(`PUT /api/files/rita/x?from=${cid}`)).status, 201);
    assert.equal((await rita(`PUT /api/files/rita/y?from=${cid}&formerly=${diary}`)).status, 403);

    // A name that a file has just left must not bring back what it became in a private folder.
    const team = { add: ["anna", "bob"], grants: [{ folder: "team", access: "write" }] };
    await admin("PATCH /api/groups/team", { body: team });
    const first = await anna("PUT /api/files/team/plan", { body: "first" });
    await anna("POST /api/moves", { body: { from: "team/plan", to: "anna/plan" } });
    await anna("PUT /api/files/anna/plan", { body: "private" });
    await bob("PUT /api/files/team/plan", { body: "new" });
    const { json: past } = await bob("GET /api/files/team/plan?view=versions");
    assert.deepEqual([past.items, past.deleted.map(({ cid }) => cid)], [[], [first.json.cid]]);
    // Neither when she takes the old name herself, and that name does not tell the new one.
    for (const name of ["a", "b"]) {
      await anna(`PUT /api/files/team/${name}`, { body: "own" });
      await anna("POST /api/moves", { body: { from: `team/${name}`, to: `anna/unnamed-${name}` } });
      await anna(`PUT /api/files/anna/unnamed-${name}`, { body: "private" });
    }
    await anna("PUT /api/files/team/a", { body: "new" });
    const { json: left } = await bob("GET /api/files/team/a?view=versions");
    assert.deepEqual([left.items, left.deleted.map(({ size }) => size)], [[], ["own".length]]);
    const own = (await bob("GET /api/files/bob/own?view=info")).json.cid;
    assert.equal((await bob(`PUT /api/files/team/b?from=${own}`)).status, 201);
    assert.doesNotMatch((await bob("GET /api/files/team/b?view=info")).text, unnamed);
    assert.equal((await bob("DELETE /api/files/bob/own?moved=1&to=anna/plan")).status, 403);
  }));

Deno.test("a member's events name only their files, and end with the member", () =>
  withOffice(async ({ admin, endpoint, events, bob }) => {
    const headers = { authorization: `Bearer ${bob.key.secret}` };
    const { body } = await fetch(`${endpoint}/api/events`, { headers });
    events.publish("file", { name: "anna/unnamed" });
    events.publish("job", { name: "bob/unnamed" });
    events.publish("file", { name: "bob/a" });
    let text = "";
    for await (const piece of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += piece;
      if (!piece.includes("bob/a")) continue;
      await admin("DELETE /api/users/bob?folder=keep");
      events.publish("file", { name: "bob/unnamed" });
    }
    assert.match(text, /bob\/a/);
    assert.doesNotMatch(text, unnamed);
  }));

Deno.test("a member with one folder of a bucket lists it page by page, and works in it", () =>
  withTeam(async ({ admin, add, clientOf, endpoint }) => {
    const own = ["cem/1", "cem/2", "work/a/1", "work/a/b/2", "work/c d/3", "work/c/4"];
    for (const name of ["abc/0", "work/0", "work/a0", "work/b/0", "zoo/0", ...own]) {
      await admin(`PUT /api/files/${encodeURI(name)}`, { body: name });
    }
    const grants = ["work/c", "work/a", "work/a/b", "work/c d"]
      .map((folder) => ({ folder, access: "write" }));
    const cem = await add("cem", { grants, takesFolder: true });
    const pages = async (path: string) => {
      const names: string[] = [];
      for (let cursor = ""; cursor !== null;) {
        const { json } = await cem(`GET ${path}?limit=2${cursor && `&cursor=${cursor}`}`);
        names.push(...json.items.map(({ name }: { name: string }) => name));
        cursor = json.next;
      }
      return names;
    };
    assert.deepEqual(await pages("/api/files"), own);
    const client = clientOf(cem.key);
    const listed = async (input: object) => {
      const names = [];
      const all = sdk.paginateListObjectsV2({ client, pageSize: 1 }, { Bucket: "work", ...input });
      for await (const { Contents = [], CommonPrefixes = [] } of all) {
        names.push(
          ...Contents.map(({ Key }) => Key),
          ...CommonPrefixes.map(({ Prefix }) => Prefix),
        );
      }
      return names;
    };
    assert.deepEqual(await listed({ Delimiter: "/" }), ["a/", "c d/", "c/"]);
    const files = (await listed({})).filter((name) => !name?.endsWith("/"));
    assert.deepEqual(files, ["a/1", "a/b/2", "c d/3", "c/4"]);
    const { Versions = [] } = await client.send(
      new sdk.ListObjectVersionsCommand({ Bucket: "work" }),
    );
    assert.deepEqual(Versions.map(({ Key }) => Key).filter((key) => !key?.endsWith("/")), files);
    assert.equal((await cem("GET /api/files?prefix=zoo/")).status, 403);

    assert.equal((await cem("MKCOL /dav/work/a/new")).status, 201);
    assert.equal((await cem("PUT /dav/work/a/new/f", { body: "f" })).status, 201);
    const moved = await cem("MOVE /dav/work/a/new", { headers: { destination: "/dav/cem/new" } });
    assert.equal(moved.status, 201, moved.text);
    assert.equal((await cem("DELETE /dav/cem/new")).status, 204);
    const library = new SkyringClient(endpoint, { token: cem.key.secret });
    await library.files.put("cem/1", "again");
    for (const name of own) await cem(`DELETE /api/files/${encodeURI(name)}`);
    await admin("DELETE /api/files/work/b/0");
    const trash = (await pages("/api/trash")).filter((name) => !name.startsWith("cem/new"));
    assert.deepEqual(
      trash.sort(),
      [...own, "work/a/new/f"].sort(),
      "with the one that he took home",
    );
    const [last] = await Array.fromAsync(library.files.trash.list("work/c/"));
    assert.deepEqual([last?.by, last?.deletedBy], [undefined, "cem"]);
    const { items } = await library.files.versions("cem/1");
    assert.deepEqual(items.map(({ by }) => by), ["cem", undefined]);
    assert.equal((await cem("POST /api/trash")).status, 200);
    assert.deepEqual((await pages("/api/files")).filter((name) => own.includes(name)), own);
    assert.equal((await admin("GET /api/files/work/b/0")).status, 404);

    await cem("DELETE /dav/work");
    assert.equal((await admin("GET /api/files/work/0")).text, "work/0");
    assert.deepEqual(await listed({ Delimiter: "/" }), ["a/", "c d/", "c/"]);
  }));
