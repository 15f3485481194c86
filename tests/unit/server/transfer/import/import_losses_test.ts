// `import URL` from a store that refuses requests, or has what the pool has not: all that can come
// comes, and the rest is named.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { bucketRecords } from "../../../../../shared/files/buckets/bucket_settings.ts";
import { dayMs } from "../../../../../shared/files/buckets/lifecycle.ts";
import { grantsOf } from "../../../../../shared/files/buckets/public_access.ts";
import { element as el, text } from "../../../../../server/api/http/xml.ts";
import { failureOf } from "../../sync/synced_folders.ts";
import type { Forge } from "../../apps/cli/verb_bench.ts";
import { type Store, withStore } from "./import_bench.ts";

interface Move extends Store {
  /** Answers by `BUCKET?NAME` or `BUCKET/KEY?NAME`: a document, or the status of a refusal. */
  readonly answers: Record<string, string | number>;
  /** The versions of `box/db`, the oldest first. The bytes of each are its id. */
  readonly ids: string[];
  readonly headers: Record<string, string>;
  readonly downloads: string[];
  readonly line: readonly string[];
}

function hashOf(algorithm: string, bytes: string, form: "hex" | "base64"): string {
  return createHash(algorithm).update(bytes).digest(form);
}

function answerTo({ method, url, headers: asked }: Request, move: Move): Response {
  const { pathname, searchParams: query } = new URL(url);
  const { answers, ids, headers } = move;
  const named = [...query.keys()].map((name) => answers[`${pathname.slice(1)}?${name}`]);
  const answer = named.find((one) => one !== undefined);
  if (typeof answer === "number") return new Response(null, { status: answer });
  if (answer !== undefined) return new Response(answer);
  if (pathname === "/") {
    const buckets = ["attic", "box"].map((name) => el("Bucket", text("Name", name)));
    return new Response(el("List", el("Buckets", ...buckets)));
  }
  const id = query.get("versionId");
  if (id !== null && query.size === 1) {
    if (method === "GET") move.downloads.push(id);
    if (id.startsWith("gzip") && asked.get("accept-encoding") !== "gzip") {
      return new Response("what Cloudflare R2 has decompressed");
    }
    if (id === "replaced") {
      return new Response("new text", { headers: { etag: hashOf("md5", "new text", "hex") } });
    }
    const bytes = id.startsWith("rotten") ? "x".repeat(id.length) : id;
    return new Response(bytes, { headers: { ...headers, etag: hashOf("md5", id, "hex") } });
  }
  if (query.has("list-type")) return new Response("<List/>");
  if (!query.has("versions")) return new Response(null, { status: 404 });
  const versions = ids.map((id, at) =>
    el(
      "Version",
      text("Key", "db") + text("VersionId", id) + text("LastModified", `${2001 + at}-01-01`),
      text("ETag", hashOf("md5", id, "hex")) + text("Size", id.length),
    )
  );
  return new Response(el("List", ...versions.reverse()));
}

function withMove(use: (move: Move) => Promise<void>, forge?: Forge): Promise<void> {
  return withStore(async (store) => {
    const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
    await using old = Deno.serve(options, (request): Response => answerTo(request, move));
    Deno.writeTextFileSync(`${store.bench.folder}/secret`, "secret\n");
    const url = `http://127.0.0.1:${old.addr.port}`;
    const move: Move = {
      ...store,
      answers: { "box?versioning": el("V", text("Status", "Enabled")) },
      ids: ["v1"],
      headers: {},
      downloads: [],
      line: ["import", "--id", "id", "--secret-file", "secret", url],
    };
    await use(move);
  }, forge);
}

function lockOf(years?: number): string {
  const usual = el("DefaultRetention", text("Mode", "GOVERNANCE"), text("Years", years));
  const enabled = text("ObjectLockEnabled", "Enabled");
  return el("ObjectLockConfiguration", enabled, years ? el("Rule", usual) : "");
}

function retentionOf(mode: string, until: number): string {
  return el("R", text("Mode", mode), text("RetainUntilDate", new Date(until).toISOString()));
}

Deno.test("import names the locks and tags that it may not read, and a later run adds them", () =>
  withMove(async ({ bench, pool, answers, line, downloads }) => {
    answers["box?object-lock"] = 403;
    assert.match(await failureOf(bench, ...line), /lock of box.*GetBucketObjectLockConfiguration/);
    answers["box?object-lock"] = lockOf();
    for (const name of ["retention", "legal-hold", "tagging"]) answers[`box/db?${name}`] = 403;
    assert.match(await failureOf(bench, ...line), /LegalHold[^]*Retention[^]*GetObjectTagging/);

    const until = Date.now() + dayMs;
    answers["box/db?legal-hold"] = el("H", text("Status", "ON"));
    answers["box/db?tagging"] = el(
      "T",
      el("TagSet", el("Tag", text("Key", "a"), text("Value", 1))),
    );
    const after = async (mode: string, until: number) => {
      answers["box/db?retention"] = retentionOf(mode, until);
      await bench.run(...line);
      return (await pool.stat("box/db")).retention;
    };
    assert.deepEqual(await after("GOVERNANCE", until), { mode: "GOVERNANCE", until });
    assert.deepEqual(await after("GOVERNANCE", until - 9), { mode: "GOVERNANCE", until });
    assert.deepEqual(await after("COMPLIANCE", until - 9), { mode: "COMPLIANCE", until });
    const { legalHold, headers } = await pool.stat("box/db");
    assert.deepEqual([legalHold, headers?.["skyring-tags"], downloads], [true, "a=1", ["v1"]]);
  }));

Deno.test("import locks as long as the pool allows, and says that this is less", () =>
  withMove(async ({ bench, pool, answers, line }) => {
    answers["box?object-lock"] = lockOf(99);
    answers["box/db?retention"] = retentionOf("COMPLIANCE", Date.now() + 99 * 365 * dayMs);
    assert.match(await failureOf(bench, ...line), /default retention[^]*full retention.*lock-max/);
    const { retention } = await pool.stat("box/db");
    assert.equal(retention?.mode, "COMPLIANCE");
    assert.ok(retention.until > Date.now() + dayMs);
  }));

Deno.test("import goes on after a closed bucket, a damaged version and an expired one", () =>
  withMove(async ({ bench, pool, answers, ids, line }) => {
    const older = el("NoncurrentVersionExpiration", text("NoncurrentDays", 1));
    answers["box?lifecycle"] = el("L", el("Rule", text("Status", "Enabled"), older));
    answers["attic?list-type"] = 403;
    ids.push("rotten", "v3");
    assert.match(await failureOf(bench, ...line), /attic.*s3:ListBucket[^]*rotten.*does not match/);
    assert.equal((await pool.stat("box/db")).versionId, "v3");
    delete answers["attic?list-type"];
    await bench.run("versions", "box/db", "--id", "v1", "--delete");
    ids.push("v4");
    assert.match((await bench.run(...line)).said, /box: imported 1 version.* have expired here/);
    assert.equal((await pool.stat("box/db")).versionId, "v4");
  }));

Deno.test("import needs --force for a lifecycle rule that covers files which only the pool has", () =>
  withMove(async ({ bench, own, answers, line }) => {
    const expiring = (prefix: string) => {
      const filter = el("Filter", text("Prefix", prefix));
      const rule = text("Status", "Enabled") + filter + el("Expiration", text("Days", 30));
      answers["box?lifecycle"] = el("L", el("Rule", rule));
    };
    const covered = async () => (await own.get(bucketRecords, "box"))?.value.lifecycle?.[0]?.prefix;
    await bench.run("upload", "secret", "box/own");
    expiring("d");
    await bench.run(...line);
    expiring("");
    assert.match(await failureOf(bench, ...line), /lifecycle of box.*box\/own.*--force/);
    assert.equal(await covered(), "d");
    await bench.run(...line, "--force");
    assert.equal(await covered() ?? "", "");
    await bench.run(...line);
  }));

Deno.test("import keeps checksums and redirects, and refuses bytes with another checksum", () =>
  withMove(async ({ bench, pool, headers, ids, line }) => {
    const sum = hashOf("sha256", "v1", "base64");
    headers["x-amz-checksum-sha256"] = sum;
    headers["x-amz-website-redirect-location"] = "/new";
    ids.push("v2");
    assert.match(await failureOf(bench, ...line), /version v2.*does not match/);
    const kept = (await pool.stat("box/db")).headers;
    assert.equal(kept?.["skyring-sum"], `sha256 FULL_OBJECT ${sum}`);
    assert.equal(kept["x-amz-website-redirect-location"], "/new");
  }));

Deno.test("a dry run lists what the import then leaves out, and the rest of each setting comes", () =>
  withMove(async ({ bench, own, pool, answers, line, downloads }) => {
    const rule = (id: string, ...parts: string[]) =>
      el("Rule", text("ID", id), text("Status", "Enabled"), ...parts);
    const [days, website] = [text("Days", 400), el("IndexDocument", text("Suffix", "index.html"))];
    const open = { Effect: "Allow", Principal: "*", Resource: "arn:aws:s3:::box/*" };
    Object.assign(answers, {
      "box?lifecycle": el(
        "L",
        rule("tiers", el("Transition", days), el("Expiration", days)),
        rule("odd", el("Filter", text("Colour", "red")), el("Expiration", days)),
      ),
      "box?policy": JSON.stringify({
        ID: "site",
        Statement: [{ ...open, Action: ["s3:GetObject", "s3:RestoreObject"] }],
      }),
      "box?website": el("W", website, el("RoutingRules", el("RoutingRule"))),
      "box?notification": el("N", el("QueueConfiguration")),
      "attic?website": el("W", website),
    });
    const listed = await failureOf(bench, ...line, "--dry-run");
    assert.deepEqual(downloads, []);
    assert.deepEqual((await pool.list({ prefix: "", after: undefined, limit: 9 })).items, []);
    assert.equal(await failureOf(bench, ...line), listed);
    const expected = [
      /website of attic: .*bucket attic --public download/,
      /lifecycle of box: Expiration of rule odd: Colour/,
      /lifecycle of box: Transition of rule tiers/,
      /notification of box/,
      /policy of box: .*s3:RestoreObject/,
      /website of box: RoutingRules/,
      /6 items/,
    ];
    listed.split("\n").forEach((line, at) => assert.match(line, expected[at] ?? /^$/));
    const box = (await own.get(bucketRecords, "box"))?.value ?? {};
    assert.deepEqual(box.lifecycle?.map(({ id, days }) => [id, days]), [["tiers", 400]]);
    assert.deepEqual(grantsOf(box, "box").map(({ actions }) => actions), [["GetObject"]]);
    assert.equal(box.website?.index, "index.html");
    assert.equal((await own.get(bucketRecords, "attic"))?.value.policy, undefined);
    await bench.run("bucket", "attic", "--public", "download");
    assert.doesNotMatch(await failureOf(bench, ...line), /not imported: .*attic/);
  }));

Deno.test("import sends a version again when a proxy before the pool fails", () => {
  let puts = 0;
  return withMove(
    async ({ bench, pool, line }) => {
      assert.match((await bench.run(...line)).said, /box: imported 1 version/);
      assert.deepEqual([puts, (await pool.stat("box/db")).versionId], [2, "v1"]);
    },
    ({ method }) =>
      method === "PUT" && ++puts === 1 ? new Response(null, { status: 502 }) : undefined,
  );
});

Deno.test("import opens no bucket further than the old store, and names one that was closed", () =>
  withMove(async ({ bench, own, answers, line }) => {
    const policyOf = (Effect: string) =>
      JSON.stringify({
        Statement: [{ Effect, Principal: "*", Action: "s3:GetObject", Resource: "*" }],
      });
    const everybody = el("Grantee", text("URI", "http://acs.amazonaws.com/groups/global/AllUsers"));
    const grant = el("Grant", everybody, text("Permission", "READ"));
    const block = el("PublicAccessBlockConfiguration", text("BlockPublicPolicy", true));
    const opened = async () => grantsOf((await own.get(bucketRecords, "box"))?.value ?? {}, "box");
    answers["box?acl"] = el("P", el("AccessControlList", grant));
    answers["box?policy"] = policyOf("Deny");
    assert.match(
      await failureOf(bench, ...line),
      /acl of box: a Deny[^]*policy of box: it has a Deny/,
    );
    answers["box?policy"] = policyOf("Allow");
    answers["box?publicAccessBlock"] = 403;
    assert.match(
      await failureOf(bench, ...line),
      /acl of box: the public[^]*policy of box: the public/,
    );
    answers["box?publicAccessBlock"] = block;
    assert.match(await failureOf(bench, ...line, "--dry-run"), /policy of box: the bucket blocks/);
    assert.deepEqual(await opened(), []);

    delete answers["box?publicAccessBlock"];
    await bench.run(...line);
    assert.equal((await opened()).length, 2);
    Object.assign(answers, { "box?policy": 404, "box?acl": 404 });
    assert.match(
      await failureOf(bench, ...line),
      /acl of box: it is set in[^]*policy of box: it is set/,
    );
    await bench.run("bucket", "box", "--public", "none");
    await bench.run(...line);
  }));

Deno.test("a later run removes the tags by which a rule would delete, and names a lifted hold", () =>
  withMove(async ({ bench, pool, answers, headers, line }) => {
    const tag = el("Tag", text("Key", "expire"), text("Value", 1));
    const rule = text("Status", "Enabled") + el("Filter", tag) + el("Expiration", text("Days", 1));
    answers["box?lifecycle"] = el("L", el("Rule", rule));
    answers["box?object-lock"] = lockOf();
    answers["box/db?legal-hold"] = el("H", text("Status", "ON"));
    answers["box/db?tagging"] = el("T", el("TagSet", tag));
    headers["x-amz-tagging-count"] = "1";
    await bench.run(...line);
    assert.equal((await pool.stat("box/db")).headers?.["skyring-tags"], "expire=1");
    answers["box/db?legal-hold"] = el("H", text("Status", "OFF"));
    answers["box/db?tagging"] = el("T", el("TagSet"));
    assert.match((await bench.run(...line)).complaints, /box\/db: its legal hold was released/);
    const { headers: kept, legalHold } = await pool.stat("box/db");
    assert.deepEqual([kept?.["skyring-tags"], legalHold], [undefined, true]);
  }));

Deno.test("without the right to read versioning, only --latest goes on", () =>
  withMove(async ({ bench, answers, line }) => {
    answers["box?versioning"] = 403;
    assert.match(await failureOf(bench, ...line), /bucket box: .*GetBucketVersioning; --latest/);
    assert.match(await failureOf(bench, ...line, "--latest"), /^not imported: versioning of box/);
  }));

Deno.test("an object that the store decompresses is fetched again as it was stored", () =>
  withMove(async ({ bench, line, ids, downloads }) => {
    ids.push("gzip");
    assert.match((await bench.run(...line)).said, /box: imported 2 versions/);
    assert.deepEqual(downloads, ["v1", "gzip", "gzip"]);
  }));

Deno.test("import does not store an object that was replaced after it was listed", () =>
  withMove(async ({ bench, pool, line, ids }) => {
    ids.push("replaced");
    assert.match(await failureOf(bench, ...line), /changed during the import/);
    assert.equal((await pool.stat("box/db")).size, "v1".length);
  }));

Deno.test("import notes unfinished uploads, and that it cannot read Garage's quotas", () =>
  withMove(async ({ bench, answers, line }) => {
    assert.doesNotMatch((await bench.run(...line)).complaints, /uploads|quota/);
    answers["box?uploads"] = el("L", el("Upload", text("Key", "big.iso")));
    answers["attic?uploads"] = 403;
    const { complaints } = await bench.run(...line.with(2, `GK${"0a".repeat(12)}`));
    assert.match(complaints, /unfinished uploads of box are not imported, such as big\.iso/);
    assert.match(complaints, /uploads of attic were not checked.*ListBucketMultipartUploads/);
    assert.match(complaints, /quota of box was not checked.*garage bucket info box/);
  }));
