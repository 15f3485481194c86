// Checks that the number of database rows that a request reads does not grow with the pool. The
// same requests run in two pools, one with ten times as much data as the other. The list of routes
// is read from the HTTP app, so new routes are tested automatically.

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { recordUsedKeys } from "../../server/engine/jobs/folders/unrecorded_keys.ts";
import { until } from "../e2e/until.ts";
import type { FixturePool } from "../http/fixture_pool.ts";
import { type Ask, type Team, withTeam } from "../http/team.ts";
import { addAccounts, type Age, agedName, agedRecords, dayMs, logIn } from "./aged_records.ts";
import {
  pathValues,
  s3Samples,
  type Sample,
  samples,
  targets,
  unmeasured,
} from "./route_samples.ts";
import { sendSample, signing } from "./sample_requests.ts";
import { RowCounter } from "./row_counter.ts";
import { fixedRetention } from "../fixed_retention.ts";

/**
 * The size of the smaller pool. It must fill a page of every listing, or the larger pool's fuller
 * pages would be mistaken for a scan.
 */
const small: Age = { files: 1_200, deleted: 600, links: 120, renames: 120, users: 10 };
const isGrowth = (rows: number, before: number) => rows > 1.5 * before + 60;

type Allowance = readonly [request: RegExp, query: RegExp, reason: string, rowsMax?: number];

/** The requests and queries that are allowed to read more rows in a larger pool, with reasons. */
const allowed: readonly Allowance[] = [
  [
    /^(S3 GET \/|POST \/ui\/access|GET \/\w+\/(access|audit\/export|buckets|users|people)) .*boss/,
    /./,
    "it returns a row for each account, key, bucket or audit entry",
    8 * 10 * small.users,
  ],
  [
    /^GET \/ui\/(part\/)?files (without|for a file).* boss/,
    /getAny|FROM folders|RecordIndex.below/,
    "an admin's top folder has a row for each home folder, up to a page",
  ],
  [
    /^GET \/ui\/((part\/)?(recent|space)|jobs) /,
    /FROM (activity|space|folders|names)/,
    "the mix of queries depends on the tree; space_and_changes_test.ts compares their total",
    1_000,
  ],
  [
    /files for a long folder/,
    /FROM names .*OFFSET/,
    "the sample that detects an album has a bounded offset",
  ],
  [/ for a search /, /json_group_array/, "the small pool does not fill the search's first batch"],
  [/ for a search /, /segment >= max/, "the same for folders, with some read ahead", 500],
  [
    /^GET \/api\/folders for a large/,
    /RecordIndex.below|getAny/,
    "it returns every link in the folder, with its state",
  ],
  [
    /^GET \/ui\/(past|part\/times) for a long/,
    /revised IN .1./,
    "it reads the index entries of the pool's recent changes or of the folder, whichever are fewer",
  ],
  [/^GET \/ui\/(part\/)?computers .*boss/, /report,seenAt/, "a row per computer", 11 * small.users],
  [
    /^POST \/api\/undo /,
    /^SELECT 1 FROM names INDEXED BY names_stamp/,
    "choosing an index counts the pool's recent changes, up to one batch",
  ],
  [/./, /revised IN .0, 1./, "the larger pool has just created more home folders", 2_500],
  [/^GET \/ui\/past without.* boss/, /getAny|FROM (folders|names)/, "a row per home folder", 500],
  [/sample/, /RecordIndex.all.. of . user /, "a change to an account recomputes all permissions"],
];

interface Measurement {
  readonly route: string | undefined;
  readonly status: number;
  readonly text: string;
  readonly rows: ReadonlyMap<string, number>;
}

/** Sends every sample request as one user, and records how many rows each request reads. */
class Pass {
  readonly results = new Map<string, Measurement>();
  readonly #team: Team;
  readonly #counter: RowCounter;
  readonly #variables: Record<string, string>;

  constructor(team: Team, counter: RowCounter, variables: Record<string, string>) {
    [this.#team, this.#counter, this.#variables] = [team, counter, variables];
  }

  async run(user: string): Promise<void> {
    const { app, endpoint, keyOf } = this.#team;
    const [browser, program] = [await logIn(endpoint, user), await keyOf(user)];
    for (const { method, path } of app.routes) {
      if (method !== "GET" || /^\/static\/|(login|worker)\.js$/.test(path)) continue;
      if (user === "anna" && !app.access.get(`GET ${path}`)?.match(/member|public/)) continue;
      const filled = path.replace(/\*|:\w+(\{.*\})?/g, (part) => pathValues[part] ?? "none");
      await this.#saveAsColleague();
      for (const [target, query] of Object.entries(targets)) {
        // To save time, do not request these two slow pages with a file name or a search term. They
        // ignore both parameters.
        if (/^\/ui\/(past|part\/times)$/.test(path) && /file|search/.test(target)) continue;
        await this.#measure(browser, [`GET ${filled}?${query}`], `GET ${path} ${target}`);
      }
    }
    for (const [index, sample] of samples.entries()) {
      const ask = sample[0].includes(" /ui/") ? browser : program;
      await this.#measure(ask, sample, `${sample[0]} (sample ${index})`);
    }
    const signed = signing(endpoint, program.key);
    for (const request of s3Samples) {
      const { status, text } = await this.#measure(signed, [request], `S3 ${request}`);
      assert.ok(status < 300, `${request}: ${text}`);
    }
  }

  /** Writes a file as another user to invalidate cached results, as happens in a busy pool. */
  async #saveAsColleague(): Promise<void> {
    const name = `office/busy/${this.#variables["me"]}-${this.results.size}`;
    await this.#team.admin(`PUT /api/files/${name}`, { body: name });
  }

  async #measure(
    ask: Ask,
    sample: Sample,
    label: string,
  ): Promise<Measurement> {
    const { app, endpoint, services } = this.#team;
    const variables = this.#variables;
    this.#counter.take();
    const { method, target, status, text } = await sendSample(ask, sample, { endpoint, variables });
    const rows = this.#counter.take();
    const isIdle = () =>
      services.nodeActions.jobsOf(services.caller).every(({ state }) => state !== "running");
    if (!isIdle()) {
      await until("the request's job", isIdle, { everyMs: 20 });
      for (const [query, count] of this.#counter.take()) {
        if (!query.startsWith("RecordIndex.all")) rows.set(query, (rows.get(query) ?? 0) + count);
      }
    }
    const matched = app.router.match(method, target.split("?")[0] ?? "")[0][0]?.[0][1];
    const result = { route: matched && `${matched.method} ${matched.path}`, status, text, rows };
    this.results.set(`${label} as ${variables["me"]}`, result);
    return result;
  }
}

async function fill({ admin, ports }: Team, age: Age): Promise<void> {
  const pool = ports.pool as FixturePool;
  const options = { now: Date.now(), replicas: 1, makerId: await addAccounts(admin, age) };
  for (const record of agedRecords(age, options)) {
    await pool.store(record.cid, record.content);
    await pool.write(record.name, { ...record, stamp: [record.changedAt, 0] });
  }
}

async function measurePool(age: Age) {
  using counter = new RowCounter();
  const [results, routes] = [new Map<string, Measurement>(), new Set<string>()];
  await withTeam(async (team) => {
    await fill(team, age);
    for (const { method, path } of team.app.routes) routes.add(`${method} ${path}`);
    // Warm up the node's indexes, so that the one-time cost of building them is not measured.
    for (const body of ["old", "new"]) await team.admin("PUT /api/files/office/saved", { body });
    for (
      const path of [
        "/api/folders?name=office/",
        "/ui/files",
        "/ui/trash",
        "/ui/space",
        "/api/buckets/office",
        "/api/records/unreadable",
      ]
    ) {
      await team.admin(`GET ${path}`);
    }
    await recordUsedKeys(team.ports, "office/");
    const oldCid =
      (await team.admin(`GET /api/files/${encodeURI(agedName(999))}?view=info`)).json.cid;
    const times = { start: `${Date.now() - dayMs / 2}`, tomorrow: `${Date.now() + dayMs}` };
    for (const me of ["anna", "boss"]) {
      const variables = { ...times, oldCid, me, dir: `office/of-${me}`, new: `new-${me}` };
      const pass = new Pass(team, counter, variables);
      await pass.run(me);
      for (const [label, result] of pass.results) results.set(label, result);
    }
  }, { retention: fixedRetention(30 * dayMs) });
  return { results, routes };
}

Deno.test("RowCounter counts the rows that a query skips", () => {
  using counter = new RowCounter();
  using database = new DatabaseSync(":memory:");
  database.exec("CREATE TABLE t (a PRIMARY KEY, b); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)");
  for (const clause of ["WHERE a = 2", "WHERE b = 2", ""]) {
    database.prepare(`SELECT count(*) FROM t ${clause}`).all();
  }
  assert.deepEqual([...counter.take().values()], [1, 3, 3]);
});

Deno.test("no route reads more rows in a pool that is ten times as large", async () => {
  const large = Object.fromEntries(
    Object.entries(small).map(([name, count]) => [name, 10 * count]),
  );
  const [before, { results, routes }] = [await measurePool(small), await measurePool(large as Age)];
  const problems: string[] = [];
  for (const [label, { route = "", status, rows }] of results) {
    if (status < 400) routes.delete(route);
    for (const [query, count] of rows) {
      const earlier = before.results.get(label)?.rows.get(query) ?? 0;
      if (!isGrowth(count, earlier)) continue;
      const sql = query.replace(/\s+/g, " ");
      if (
        allowed.some(([request, source, , rowsMax = Infinity]) =>
          request.test(label) && source.test(sql) && count <= rowsMax
        )
      ) continue;
      problems.push(`${label}: ${earlier} -> ${count} rows: ${sql}`);
    }
  }
  for (const route of routes) {
    if (Object.values(unmeasured).some((pattern) => pattern.test(route))) continue;
    const last = [...results.values()].findLast((result) => result.route === route);
    const response = last ? `${last.status} ${/Cannot[^<"]*/.exec(last.text) ?? ""}` : "no sample";
    problems.push(`${route} needs a request that succeeds, in route_samples.ts (${response})`);
  }
  assert.ok(problems.length === 0, `\n${problems.join("\n")}`);
});
