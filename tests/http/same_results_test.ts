// Renames, deletes, copies and restores. Every API must leave the real pool in the same state.

import assert from "node:assert/strict";
import { SkyringError } from "../../shared/base/errors.ts";
import { dateOf } from "../../shared/files/file_attributes.ts";
import { CliFailure } from "../../server/command/cli_failure.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { now } from "./app_fixture.ts";
import { statusFor, withOffice } from "./office.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";
import { s3Client } from "./s3_client.ts";
import { postForm } from "./html_forms.ts";
import { folderOf } from "../../shared/base/paths.ts";

/** A name that ends with a slash is a folder. */
type Step = readonly ["put" | "move", string, string] | readonly ["delete", string];

interface Case {
  readonly name: string;
  /** Each takes one second. Files are put with plain HTTP, as curl does. */
  readonly steps: readonly Step[];
  /** "NAME=CONTENT@SECOND", and the contents of earlier versions after "<". */
  readonly files: readonly string[];
  readonly trash?: readonly string[];
  readonly buckets?: readonly string[];
}

const cases: readonly Case[] = [
  {
    name: "a renamed file keeps its date and versions, and is not in the trash",
    steps: [["put", "a", "1"], ["put", "a", "2"], ["move", "a", "b"]],
    files: ["b=2@2<1"],
  },
  {
    name: "a rename onto a name in use changes nothing",
    steps: [["put", "a", "1"], ["put", "b", "2"], ["move", "a", "b"]],
    files: ["a=1@1", "b=2@2"],
  },
  {
    name: "a renamed folder keeps dates and versions, and no bucket has its old name",
    steps: [
      ["put", "old/a", "1"],
      ["put", "old/a", "2"],
      ["put", "old/in/b", "3"],
      ["move", "old/", "new/"],
    ],
    files: ["new/a=2@2<1", "new/in/b=3@3"],
    buckets: ["new"],
  },
  {
    name: "a folder moves within its bucket, beside one that begins like it",
    steps: [["put", "top/a/x", "1"], ["put", "top/ab/y", "2"], ["move", "top/a/", "top/c/"]],
    files: ["top/ab/y=2@2", "top/c/x=1@1"],
    buckets: ["top"],
  },
  {
    name: "a folder does not move into itself",
    steps: [["put", "top/x", "1"], ["move", "top/", "top/in/"]],
    files: ["top/x=1@1"],
    buckets: ["top"],
  },
  {
    name: "a document that Office saves by renaming keeps its versions",
    steps: [
      ["put", "doc", "1"],
      ["put", "doc", "2"],
      ["put", "new.tmp", "3"],
      ["move", "doc", "old.tmp"],
      ["move", "new.tmp", "doc"],
      ["delete", "old.tmp"],
    ],
    files: ["doc=3@3<2<1"],
    trash: ["old.tmp"],
  },
  {
    name: "so does one that an editor renames first and then writes anew",
    steps: [["put", "doc", "1"], ["move", "doc", "doc~"], ["put", "doc", "2"]],
    files: ["doc=2@3<1", "doc~=1@1"],
  },
  {
    name: "a bucket outlives the delete of its last file",
    steps: [["put", "photos/a", "1"], ["delete", "photos/a"]],
    files: [],
    trash: ["photos/a"],
    buckets: ["photos"],
  },
  {
    name: "a bucket outlives the move of its last file",
    steps: [["put", "photos/a", "1"], ["move", "photos/a", "a"]],
    files: ["a=1@1"],
    buckets: ["photos"],
  },
  {
    name: "a deleted folder is in the trash, and its bucket stays",
    steps: [["put", "top/in/a", "1"], ["put", "top/in/b/c", "2"], ["delete", "top/in/"]],
    files: [],
    trash: ["top/in/a", "top/in/b/c"],
    buckets: ["top"],
  },
  {
    name: "a bucket goes when it is deleted with its files",
    steps: [["put", "photos/a", "1"], ["put", "photos/b", "2"], ["delete", "photos/"]],
    files: [],
    trash: ["photos/a", "photos/b"],
  },
  {
    name: "an empty bucket can be deleted",
    steps: [["put", "photos/a", "1"], ["delete", "photos/a"], ["delete", "photos/"]],
    files: [],
    trash: ["photos/a"],
  },
];

interface Api {
  readonly move?: (from: string, to: string) => Promise<unknown>;
  readonly delete: (name: string) => Promise<unknown>;
  /** Whether it has a request for this step. Default: for all. */
  readonly takes?: (step: Step) => boolean;
}

/** Sends requests with one caller's credentials. */
interface Sender {
  readonly send: RealFixture["send"];
  readonly app: { fetch(request: Request): Response | Promise<Response> };
}

type WithApi<Given> = (given: Given, use: (api: Api) => Promise<void>) => Promise<void>;

const isFolder = (name: string) => name.endsWith("/");

const withCommandLine: WithApi<Sender> = (fixture, use) =>
  withVerbs(
    ({ run }) =>
      use({
        move: (from, to) =>
          run("mv", from.replace(/\/$/, ""), to).catch((error) => {
            assert.ok(error instanceof CliFailure || error instanceof SkyringError, error);
          }),
        delete: (name) => run("rm", ...(isFolder(name) ? ["-r"] : []), name),
      }),
    (request) => fixture.app.fetch(request),
  );

const folderApis: Readonly<Record<string, WithApi<Sender>>> = {
  "REST": ({ send }, use) =>
    use({
      move: (from, to) => send("POST /api/moves", { body: { from, to } }),
      delete: (name) => send(`DELETE /api/files/${name}`),
      takes: ([verb, name]) => verb !== "delete" || !isFolder(name),
    }),
  "WebDAV": ({ send }, use) =>
    use({
      move: (from, to) =>
        send(`MOVE /dav/${from}`, { headers: { destination: `/dav/${to}`, overwrite: "F" } }),
      delete: (name) => send(`DELETE /dav/${name}`),
    }),
  "the dashboard's list": ({ send }, use) =>
    use({
      move: (pick, to) => {
        const [, into = "", as = ""] = /^(.*?)([^/]+)\/?$/.exec(to) ?? [];
        return postForm(send, "/ui/forms/files/move", { pick, into, as });
      },
      delete: (pick) => postForm(send, "/ui/forms/files/delete", { pick }),
    }),
  "the command line": withCommandLine,
};

const apis: Readonly<Record<string, WithApi<RealFixture>>> = {
  ...folderApis,
  "the page of a file": ({ send, services: { pool } }, use) => {
    const post = async (verb: string, name: string, to = "") => {
      const { cid } = await pool.stat(name);
      const body = { name, cid, as: to.split("/").at(-1) || undefined };
      return await postForm(send, `/ui/forms/file/${verb}`, body);
    };
    return use({
      move: (from, to) => post("rename", from, to),
      delete: (name) => post("delete", name),
      // It renames only within a folder.
      takes: ([verb, name, to = ""]) =>
        !isFolder(name) && (verb !== "move" || folderOf(name) === folderOf(to)),
    });
  },
  "S3": async (fixture, use) => {
    const s3 = await s3Client(fixture);
    await use({
      delete: (name) => s3("DELETE", `/${name}`),
      takes: ([verb, name]) => verb === "delete" && /^[^/]+\/.*[^/]$/.test(name),
    });
  },
};

async function stateOf(fixture: RealFixture): Promise<Required<Omit<Case, "name" | "steps">>> {
  const { send, services: { pool } } = fixture;
  const files: string[] = [];
  for (const file of JSON.parse((await send("GET /api/files")).text).items) {
    const path = `GET /api/files/${file.name}`;
    let line = `${file.name}=${(await send(path)).text}@${(dateOf(file) - now) / 1_000}`;
    for (const { cid } of (await pool.versions(file.name)).items) {
      line += `<${(await send(`${path}?version=${cid}`)).text}`;
    }
    files.push(line);
  }
  const trash = (await pool.deleted({ limit: 100 })).items.map(({ name }) => name).sort();
  const { text } = await (await s3Client(fixture))("GET", "/");
  return {
    files,
    trash,
    buckets: [...text.matchAll(/<Name>(.*?)</g)].map(([, name = ""]) => name),
  };
}

for (const { name, steps, ...expected } of cases) {
  Deno.test(`through every API, ${name}`, async () => {
    for (const [way, withApi] of Object.entries(apis)) {
      await withRealFixture((fixture) =>
        withApi(fixture, async (api) => {
          if (steps.some((step) => step[0] !== "put" && api.takes?.(step) === false)) return;
          for (const [verb, name, other = ""] of steps) {
            fixture.time += 1_000;
            if (verb === "put") await fixture.send(`PUT /api/files/${name}`, { body: other });
            else await (verb === "move" ? api.move?.(name, other) : api.delete(name));
          }
          assert.deepEqual(await stateOf(fixture), { trash: [], buckets: [], ...expected }, way);
        })
      );
    }
  });
}

/** Anna shares anna/trip/ with Carl. The folder has the files `a` and `in/b`. */
interface SharedCase {
  readonly name: string;
  readonly access: "read" | "write";
  readonly by: "anna" | "carl";
  readonly step: Step;
  /** The files afterwards, below anna/. */
  readonly files: readonly string[];
  /** The folder that is shared afterwards, below anna/. */
  readonly shared?: string;
}

const unchanged = { files: ["trip/a", "trip/in/b"], shared: "trip/" };
const sharedCases: readonly SharedCase[] = [
  {
    name: "a share moves with the folder that its owner renames",
    access: "read",
    by: "anna",
    step: ["move", "anna/trip/", "anna/rome/"],
    files: ["rome/a", "rome/in/b"],
    shared: "rome/",
  },
  {
    name: "a subfolder that leaves a shared folder is no longer shared",
    access: "read",
    by: "anna",
    step: ["move", "anna/trip/in/", "anna/out/"],
    files: ["out/b", "trip/a"],
    shared: "trip/",
  },
  {
    name: "a share does not outlive its deleted folder",
    access: "read",
    by: "anna",
    step: ["delete", "anna/trip/"],
    files: [],
  },
  {
    name: "a colleague who may write renames a subfolder",
    access: "write",
    by: "carl",
    step: ["move", "anna/trip/in/", "anna/trip/out/"],
    files: ["trip/a", "trip/out/b"],
    shared: "trip/",
  },
  {
    name: "a colleague who may write deletes a subfolder",
    access: "write",
    by: "carl",
    step: ["delete", "anna/trip/in/"],
    files: ["trip/a"],
    shared: "trip/",
  },
  {
    name: "a colleague cannot rename the shared folder itself",
    access: "write",
    by: "carl",
    step: ["move", "anna/trip/", "anna/rome/"],
    ...unchanged,
  },
  {
    name: "a colleague who may read cannot move a subfolder into their own folder",
    access: "read",
    by: "carl",
    step: ["move", "anna/trip/in/", "carl/in/"],
    ...unchanged,
  },
  {
    name: "a colleague who may read cannot delete a subfolder",
    access: "read",
    by: "carl",
    step: ["delete", "anna/trip/in/"],
    ...unchanged,
  },
];

function checkSharedCase(one: SharedCase, way: string, withApi: WithApi<Sender>): Promise<void> {
  return withOffice(async (office) => {
    const { anna, carl, order, endpoint } = office;
    for (const name of unchanged.files) await anna(`PUT /api/files/anna/${name}`, { body: name });
    const right = { folder: "anna/trip/", user: "carl", access: one.access };
    assert.equal((await anna("PUT /api/rights", { body: right })).status, 204);
    const send = office[one.by];
    const forward = async (request: Request) => {
      const { pathname, search } = new URL(request.url);
      const headers = new Headers(request.headers);
      headers.set("authorization", `Bearer ${send.key.secret}`);
      const body = ["GET", "HEAD"].includes(request.method) ? null : await request.arrayBuffer();
      return await fetch(endpoint + pathname + search, { method: request.method, headers, body });
    };
    await withApi({ send, app: { fetch: forward } }, async (api) => {
      if (api.takes?.(one.step) === false) return;
      const [verb, name, other = ""] = one.step;
      await (verb === "move" ? api.move?.(name, other) : api.delete(name))?.catch((error) => {
        assert.ok(error instanceof CliFailure || error instanceof SkyringError, error);
      });
      const files = (await office.names()).filter((file) => /^(anna|carl)\/.*[^/]$/.test(file));
      assert.deepEqual(files, one.files.map((file) => `anna/${file}`), way);
      const shares = one.shared === undefined ? [] : [`anna/${one.shared}`];
      const { grants } = await order("GET /api/users/carl");
      const active = grants.filter(({ isPaused }) => !isPaused);
      assert.deepEqual(active.map(({ folder }) => folder), ["carl/", ...shares], way);
      for (const file of files) {
        const isShared = shares.some((share) => file.startsWith(share));
        assert.equal(await statusFor(carl, file), isShared ? 200 : 403, `${way}: ${file}`);
      }
    });
  });
}

for (const one of sharedCases) {
  Deno.test(`through every API, ${one.name}`, async () => {
    for (const [way, api] of Object.entries(folderApis)) await checkSharedCase(one, way, api);
  });
}

const given = {
  "content-type": "text/css",
  "content-encoding": "identity",
  "cache-control": "max-age=5",
  "x-amz-meta-owner": "anna",
  "x-amz-tagging": "team=blue",
};

/** Each way gives the content of `site/a` to `site/b`, or back to `site/a` from the trash. */
const labelWays = {
  "copy by REST": ({ send, cid }) => send(`PUT /api/files/site/b?from=${cid}&like=site/a`),
  "copy by WebDAV": ({ send }) =>
    send("COPY /dav/site/a", { headers: { destination: "/dav/site/b" } }),
  "copy by S3": ({ s3 }) => s3("PUT", "/site/b", { headers: { "x-amz-copy-source": "site/a" } }),
  "copy by the command line": ({ run }) => run("cp", "site/a", "site/b"),
  "rename by REST": ({ send }) =>
    send("POST /api/moves", { body: { from: "site/a", to: "site/b" } }),
  "rename by the command line": ({ run }) => run("mv", "site/a", "site/b"),
  "restore by REST": ({ send, cid }) => send(`PUT /api/files/site/a?from=${cid}`),
  "restore of the whole trash": ({ send }) => send("POST /api/trash?prefix=site/"),
  "restore by the dashboard": ({ send }) =>
    postForm(send, "/ui/forms/trash/restore", { pick: "site/a" }),
  "restore by the command line": ({ run }) => run("restore", "site/a"),
};

for (const [way, act] of Object.entries(labelWays)) {
  Deno.test(`a ${way} keeps type, encoding, metadata, tags, ETag and date`, () =>
    withRealFixture((fixture) =>
      withVerbs(async ({ run }) => {
        const { send, services: { pool } } = fixture;
        const s3 = await s3Client(fixture, { rights: "admin" });
        await s3("PUT", "/site");
        assert.equal((await s3("PUT", "/site/a", { headers: given, body: "text" })).status, 200);
        const labelsOf = async (name: string) => {
          const { headers } = await s3("HEAD", `/${name}`);
          const shown = ["etag", ...Object.keys(given)].map((header) => headers.get(header));
          const tags = (await s3("GET", `/${name}?tagging`)).text;
          return { shown, tags, date: dateOf(await pool.stat(name)) };
        };
        const [before, { cid }] = [await labelsOf("site/a"), await pool.stat("site/a")];
        assert.match(before.tags, /blue/);
        fixture.time += 5_000;
        const isRestore = way.startsWith("restore");
        if (isRestore) await send("DELETE /api/files/site/a");
        await act({ send, s3, run, cid });
        assert.deepEqual(await labelsOf(isRestore ? "site/a" : "site/b"), before);
      }, (request) => fixture.app.fetch(request))
    ));
}
