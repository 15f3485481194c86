// Verbs of operating as a user runs them, against the real HTTP server over actions that answer as
// told: what they print, and their exit codes.

import assert from "node:assert/strict";
import type { NodeActions } from "../../server/engine/upkeep/admin/node_actions.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import type { Services } from "../../server/api/app/services.ts";
import type { JobSnapshot } from "../../shared/upkeep/admin/job.ts";
import { createFixture } from "../http/app_fixture.ts";
import { testToken } from "../http/token_fetch.ts";
import { createFakeActions, healReport, job } from "../http/fake_actions.ts";
import { unreadLog } from "../http/test_logs.ts";
import { tempFolder } from "../temp_folder.ts";
import { type CommandResult, runSkyring } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import { healthOf } from "../../shared/upkeep/health/health.ts";
import { type Changes, poolOf } from "../unit/shared/upkeep/health/sample_pool.ts";

const permissions = [
  "--allow-net",
  "--allow-env=SKYRING_*",
  "--ignore-env",
  "--allow-read",
  "--allow-write",
];

type Cli = (...args: string[]) => Promise<CommandResult>;

async function withServer(
  use: (cli: Cli, orders: readonly string[]) => Promise<void>,
  more: {
    readonly actions?: Partial<NodeActions>;
    readonly heal?: Services["heal"];
    readonly pool?: Changes;
  } = {},
): Promise<void> {
  const port = freePort();
  const fake = createFakeActions();
  const nodeActions = { ...fake, ...more.actions };
  const heal = more.heal === undefined ? {} : { heal: more.heal };
  const health = {
    report: () => healthOf(poolOf("a b c", more.pool)),
    accept: () => Promise.resolve(),
  };
  const { app } = createFixture({ port }, { nodeActions, health, ...heal });
  const server = createHttpServer(
    async (request, connection) => await app.fetch(request, connection),
    { host: "127.0.0.1", port, log: unreadLog },
  );
  await server.start();
  await using home = await tempFolder();
  const env = { SKYRING_NODE: `http://127.0.0.1:${port}`, SKYRING_TOKEN: testToken };
  const cli: Cli = (...args) => runSkyring(args, { home: home.path, permissions, env });
  try {
    await use(cli, fake.orders);
  } finally {
    await server.stop();
  }
}

/** Jobs that end as given after two looks. */
function ending(end: Partial<JobSnapshot>): NodeActions["job"] {
  let looks = 0;
  return () => Promise.resolve(++looks <= 2 ? job : { ...job, ...end });
}

Deno.test("cli leave follows its job to the end and exits with 0", () =>
  withServer(async (cli, orders) => {
    const plan = await cli("leave", "--dry-run", "node-1");
    assert.equal(plan.code, 0, plan.err);
    assert.match(plan.out, /will move +2 blocks/);
    const left = await cli("leave", "node-1");
    assert.equal(left.code, 0, left.err);
    assert.match(left.out, /node-1 leaves: all is with others/);
    const detached = await cli("resize", "node-1", "2GiB", "--detach");
    assert.equal(detached.out.trim(), job.id);
    assert.deepEqual(orders, ["leave node-1 dry", "leave node-1", "resize 2147483648 node-1"]);
  }, { actions: { job: ending({ state: "done", note: "all is with others" }) } }));

Deno.test("cli leave exits with 4 when copies would be short, and names --force", () =>
  withServer(async (cli) => {
    const refused = await cli("leave", "thin");
    assert.equal(refused.code, 4, refused.err);
    assert.match(refused.err, /too few copies.*--force/);
    assert.equal((await cli("leave", "nobody")).code, 3);
    assert.equal((await cli("leave")).code, 2);
    assert.equal((await cli("resize", "node-1", "-5")).code, 2);
  }));

Deno.test("cli leave exits with 1 or 4 when its job fails", async () => {
  const failed = (code: string) =>
    ending({ state: "failed", error: { code, detail: "Cannot go on: no room" } });
  await withServer(async (cli) => {
    const full = await cli("leave", "node-1");
    assert.equal(full.code, 4);
    assert.match(full.err, /no room/);
  }, { actions: { job: failed("full") } });
  await withServer(async (cli) => {
    assert.equal((await cli("leave", "node-1")).code, 1);
  }, { actions: { job: failed("internal") } });
});

Deno.test("cli stop, forget, jobs, lookup and collect say what was done", () =>
  withServer(async (cli) => {
    assert.match((await cli("stop", "node-1")).out, /node-1 stops/);
    const forgotten = await cli("forget", "--force", "node-1");
    assert.equal(forgotten.code, 0, forgotten.err);
    assert.match(forgotten.out, /forgotten by force[\s\S]*1 of 2[\s\S]*\ba\b/);
    const listed = await cli("jobs", "--json");
    assert.equal(JSON.parse(listed.out).items.length, 2);
    assert.match((await cli("jobs", "--cancel", job.id)).out, /cancelled/);
    assert.equal((await cli("jobs", "ffffffffffffffff")).code, 3);
    assert.match((await cli("lookup", "some/name")).out, /slot +7\nowners +node-1/);
  }));

Deno.test("cli forget shows its job's progress, and fails after an incomplete check", async () => {
  const polled = Promise.withResolvers<void>();
  let polls = 0;
  const jobs: NodeActions["jobs"] = () => {
    // Without a terminal, the first progress line appears after 17 polls at most.
    if (++polls === 18) polled.resolve();
    return [{ ...job, kind: "forget", state: "running", note: "checked 5 of 9 names" }];
  };
  const forget: NodeActions["forget"] = async (...request) => {
    await polled.promise;
    const result = await createFakeActions().forget(...request);
    return { ...result, mayBeLost: { ...result.mayBeLost, complete: false } };
  };
  await withServer(async (cli) => {
    const { code, err } = await cli("forget", "--dry-run", "node-1");
    assert.match(err, /checked 5 of 9 names.*did not check all files/s);
    assert.equal(code, 4);
  }, { actions: { jobs, forget } });
});

Deno.test("cli heal shows the report, and exits with 1 when a block is lost", async () => {
  await withServer(async (cli) => {
    const healed = await cli("heal");
    assert.equal(healed.code, 0, healed.err);
    assert.match(healed.out, /blocks restored +1\n/);
    assert.match(healed.out, /last full check +none yet/);
  });
  await withServer(async (cli) => {
    const { code, out } = await cli("heal");
    assert.equal(code, 1);
    assert.match(out, /affected files +1\n +team\/report\.pdf\n/);
  }, {
    heal: async function* () {
      await Promise.resolve();
      yield { ...healReport, blocksLost: 1, filesLost: 1, files: ["team/report.pdf"] };
    },
  });
  await withServer(async (cli) => {
    const { code, out } = await cli("heal");
    assert.equal(code, 1);
    assert.match(out, /not possible without a majority.*until b or c is back/s);
  }, { pool: { of: { b: { state: "dead" }, c: { state: "dead" } } } });
  await withServer(async (cli) => {
    const broken = await cli("heal");
    assert.equal(broken.code, 1);
    assert.notEqual(broken.err, "");
  }, {
    // deno-lint-ignore require-yield
    heal: async function* () {
      await Promise.resolve();
      throw new Error("gone");
    },
  });
});
