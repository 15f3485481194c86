// A pool whose backups are set up in the dashboard. The forms go to n0, and n1 runs the backups.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { stamped } from "../http/html_forms.ts";
import { recoveryKeyIn, startBackup, testTarget } from "./backup_setup.ts";

export type Fields = Record<string, string>;
export type Scene = ReturnType<typeof sceneOf>;

/** Runs `use` with two nodes, and a receiver that collects their notices about backups. */
export async function withScene(use: (scene: Scene) => Promise<void>): Promise<void> {
  await using pool = await LocalPool.start({ nodes: 1 });
  await Deno.mkdir(join(pool.folder, "usb"));
  await pool.add([`--backup-folder=${join(pool.folder, "usb")}`]);
  await pool.settled();
  const scene = sceneOf(pool);
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { event, detail } = await request.json();
      if (scene.isReceiverDown) return new Response(null, { status: 500 });
      if (event === "backup_changed") scene.notices.push(detail);
      else scene.posts.push(`${event}: ${detail}`);
      return new Response();
    },
  );
  await scene.post("settings/notify", { url: `http://127.0.0.1:${receiver.addr.port}/` });
  await use(scene);
}

function sceneOf(pool: LocalPool) {
  const ask = asking(pool.node(0).url, { authorization: `Bearer ${testToken}` });
  const get = async (path: string): Promise<string> => (await ask(`GET ${path}`)).text;
  /** Posts a form. @returns its refusal; "" if it was taken */
  const post = async (action: string, fields: Fields = {}): Promise<string> => {
    const body = stamped({ _page: "/ui/backup", ...fields });
    return (await ask(`POST /ui/forms/${action}`, { body })).text;
  };
  const tryTarget = (fields: Fields) =>
    testTarget(ask, { kind: "disk", node: pool.node(1).running.id, ...fields });
  const see = (pattern: RegExp): Promise<true> => {
    let text = "";
    const read = async () => text = (await get("/ui/part/backup")).replace(/<[^>]*>/g, "");
    return until(String(pattern), async () => pattern.test(await read()), { detail: () => text });
  };
  const state = {
    id: "",
    key: "",
    notices: [] as string[],
    posts: [] as string[],
    isReceiverDown: false,
  };
  return { ...operate(pool), ...state, pool, ask, get, post, tryTarget, see };
}

/** Creates a backup through the two-step form, and stores its ID and recovery key in `scene`. */
export async function create(scene: Scene, fields: Fields): Promise<string> {
  const page = await scene.tryTarget(fields);
  scene.key = recoveryKeyIn(page);
  const { text: again } = await startBackup(scene.ask, page, "0".repeat(64));
  assert.match(again, /not its recovery/);
  assert.deepEqual(await reportsOf(scene), []);
  assert.equal((await startBackup(scene.ask, again, scene.key.toUpperCase())).status, 200);
  // Node n1 waits at most a second for n0 to receive the backup's report.
  scene.id = await until("the report", async () => (await reportsOf(scene))[0]?.id);
  await Deno.writeTextFile(join(scene.pool.folder, "key"), scene.key);
  await scene.see(/Back up now/);
  return page;
}

export async function remove(scene: Scene): Promise<void> {
  await scene.post("backup/remove", { id: scene.id });
  await until("the report's removal", async () => (await reportsOf(scene)).length === 0);
}

/** Checks that no page or route of the admin shows `secret`. */
export async function assertHidden({ get, id, pool }: Scene, secret: string): Promise<void> {
  const pages = ["backup", `backup/edit?id=${id}`, `node/log?node=${pool.node(1).running.id}`];
  for (const path of [...pages.map((one) => `/ui/${one}`), "/api/backups", "/api/records"]) {
    assert.ok(!(await get(path)).includes(secret), path);
  }
}

async function reportsOf(scene: Scene): Promise<{ id: string }[]> {
  return (await scene.send("GET /api/backups")).items;
}
