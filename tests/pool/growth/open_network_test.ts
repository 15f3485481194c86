// "Open to my network": its confirmation, its job, its undo, and where it does not apply.

import assert from "node:assert/strict";
import { waitFor } from "../../../shared/peer/wait.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { hasDeparted } from "../../../server/engine/cluster/membership/departed.ts";
import { obstacleTo } from "../../../server/apps/launch/network_switches.ts";
import { readProcessConfig } from "../../../server/apps/launch/process_config.ts";
import { joinCommand } from "../../../server/apps/node/node_output.ts";
import { planNetwork } from "../../../server/engine/upkeep/admin/network_job.ts";
import { jobEnded } from "../../../shared/upkeep/admin/job.ts";
import { decodeInvite } from "../../../shared/peer/invite.ts";
import { forEachCrashPoint } from "../../crash_points.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulate, simulatedTest } from "../../sim/world/simulate.ts";
import { type LocalNode, LocalPool, waitingInDrill } from "../local_pool.ts";
import { addPeople, bearer, makeAll, must, working } from "../revocation/credentials.ts";
import { restartingOnRequest, underData, untilWhole } from "./local_nodes.ts";
import { askBy, type Edits, stamped, submit } from "../../http/html_forms.ts";

const open = "network=on&https=on";

/** A pool whose nodes have no --host. */
async function readmePool(nodes: number, { hasOneHome = false } = {}): Promise<LocalPool> {
  const pool = await LocalPool.start({ nodes });
  await Promise.all(pool.nodes.map((node) => node.stop()));
  for (const node of pool.nodes) node.omitted = ["--host"];
  for (const node of hasOneHome ? pool.nodes : []) underData(pool, node);
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled();
  return pool;
}

async function textOf(node: LocalNode, path: string, form?: Edits): Promise<string> {
  return await textIn(await node.fetch(path, form && { method: "POST", body: stamped(form) }));
}

async function textIn(page: Response): Promise<string> {
  return (await page.text()).replace(/<[^>]+>/g, " ").replace(/\s+/g, " ");
}

/** Confirms a change. By default, no node is retired. */
async function begin(
  node: LocalNode,
  query: string,
  edits: Edits = { retire: [] },
): Promise<string> {
  const ask = askBy((path, init) => node.fetch(path, init));
  const { text } = await ask(`GET /ui/network/change?${query}`);
  const answer = await submit(ask, text, "/ui/forms/network/change", edits);
  assert.equal(answer.status, 303, answer.text);
  return /job=([^&]*)/.exec(answer.headers.get("location") ?? "")?.[1] ?? "";
}

function untilEnded(node: LocalNode, id: string) {
  return until("the end of the job", async () => {
    const answer = await node.fetch(`/api/jobs/${id}`);
    const job = await answer.json();
    return answer.ok && jobEnded(job) && job;
  });
}

/** Confirms a change. @returns the text of the page that follows its job, once that has ended */
async function change(pool: LocalPool, form: string): Promise<string> {
  await using _restarts = restartingOnRequest(pool.nodes);
  const id = await begin(pool.node(0), form);
  await untilEnded(pool.node(0), id);
  return await textOf(pool.node(0), `/ui/network/job?job=${id}`);
}

const hostsOf = (pool: LocalPool): string[] => pool.nodes.map(({ running }) => running.host);

simulatedTest("one confirmation opens a pool, and its undo keeps the secret", async () => {
  await using pool = await readmePool(3);
  const node = pool.node(0);
  const admin = bearer(node.url, testToken);
  await addPeople(admin);
  await must(admin, "PUT /api/buckets/photos", { public: "download" });
  const all = await makeAll(admin, node.url);
  assert.match(await textOf(node, "/ui/network"), /Open to my network/);
  const question = await textOf(node, `/ui/network/change?${open}`);
  assert.match(question, /without a login: photos \(anyone can read\)\./);
  assert.match(question, /n0, n1 and n2 restart in turn/);

  let downMax = 0;
  const watch = setInterval(() => downMax = Math.max(downMax, 3 - pool.running.length), 5);
  assert.match(await change(pool, open), /The pool is open to your network/);
  clearInterval(watch);
  assert.equal(downMax, 1);
  const secret = await untilWhole(pool);
  assert.deepEqual(hostsOf(pool), Array(3).fill("0.0.0.0"));
  const saved = JSON.parse(await Deno.readTextFile(`${pool.node(1).folder}/settings.json`));
  assert.deepEqual([saved.network, saved["https-lan"]], ["true", "true"]);
  assert.deepEqual(await working(all, node.url), Object.keys(all));
  const [, token = ""] = /--https-lan --join (\w+)/.exec(
    await textOf(node, "/ui/forms/network/invite", { _page: "/ui/network/job" }),
  ) ?? [];
  const read = decodeInvite(token);
  assert.ok(secret && read.ok && read.invite.secret === secret);
  assert.match(joinCommand(node.running), / --https-lan --join sky1/);

  await must(admin, "PUT /api/buckets/vault", { lock: {} });
  const locked = await textOf(node, "/ui/forms/network/invite", { _page: "/ui/network/job" });
  assert.match(locked, /Address for other devices.*Cannot create an invite/);
  assert.doesNotMatch(locked, /sky1/);

  assert.match(await textOf(node, "/ui/network/change"), /You stay logged in/);
  const { port } = new URL(node.url);
  const headers = { host: `192.168.1.5:${port}`, "x-forwarded-proto": "https" };
  const fromNetwork = await textIn(await node.fetch("/ui/network/change", { headers }));
  assert.ok(fromNetwork.includes(`log in at http://127.0.0.1:${port} on this node`), fromNetwork);
  assert.doesNotMatch(fromNetwork, /You stay logged in/);

  assert.match(await change(pool, ""), /accepts only its own machine/);
  assert.deepEqual(hostsOf(pool), Array(3).fill("127.0.0.1"));
  assert.equal(await untilWhole(pool), secret);
  assert.deepEqual(await working(all, node.url), Object.keys(all));
});

simulatedTest("opening a trial retires the ticked nodes, and keeps a chosen capacity", async () => {
  await using pool = await readmePool(4);
  const [node, chosen] = [pool.node(0), pool.node(1)];
  await chosen.stop();
  await chosen.start(["--capacity=10GiB"]);
  await pool.settled();
  await node.fetch("/api/files/a.txt", { method: "PUT", body: "kept" });
  const question = await textOf(node, "/ui/network/change?network=on");
  assert.match(question, /shared by n0, n2 and n3 .*Retire n1, which shares a disk with n0/);
  const action = "/ui/forms/network/change";
  const refused = await textOf(node, action, { network: true, retire: [node.running.id] });
  assert.match(refused, /choose again which of them to retire/);

  await using _restarts = restartingOnRequest([node, chosen]);
  const ask = askBy((path, init) => node.fetch(path, init));
  const retire = [2, 3].map((index) => pool.node(index).running.id);
  const edits = { network: true, sharesDisks: true, retire };
  const answer = await node.fetch(action, {
    method: "POST",
    body: stamped(edits),
    redirect: "manual",
  });
  await answer.text();
  const id = /job=([^&]*)/.exec(answer.headers.get("location") ?? "")?.[1] ?? "";
  const job = await untilEnded(node, id);
  assert.equal(job.state, "done", job.error?.detail);
  const sizes = () =>
    node.look().nodes.map(({ name, capacity }) => `${name} ${capacity > 10 * 2 ** 30}`).sort();
  await until("the capacity", () => sizes().join() === "n0 true,n1 false");
  assert.equal((await ask("GET /api/files/a.txt")).text, "kept");
  const opened = await textOf(node, "/ui/forms/network/invite", { _page: "/ui/network/job" });
  assert.match(opened, /skyring service install .*--data=/);
});

/** Kills a node, and starts it again as its waiting process would. */
function killInDrill(node: LocalNode): Promise<void> {
  const { id } = node.running;
  node.kill();
  waitingInDrill.add(id);
  return until("the start request", () => !waitingInDrill.has(id))
    .then(() => node.start());
}

simulatedTest("by default, a trial's killed nodes retire, and one node gets the disk", async () => {
  await using pool = await readmePool(4, { hasOneHome: true });
  const [node, killed, stopped] = [pool.node(0), pool.node(2), pool.node(3)];
  await node.fetch("/api/files/a.txt", { method: "PUT", body: "kept" });
  const isMember = (name: string) => node.look().nodes.some((row) => row.name === name);
  // This node's folder stays on the disk, but nothing will start it again.
  stopped.kill();
  await until("the first expulsion", () => !isMember("n3"));
  const started = killInDrill(killed);
  await until("the second expulsion", () => !isMember("n2"));
  const question = await textOf(node, "/ui/network/change?network=on");
  assert.match(
    question,
    /drill ends: n2 starts.*Retire n3, which was killed.*Retire n2, which was/,
  );

  await using _restarts = restartingOnRequest([node]);
  const job = await untilEnded(node, await begin(node, "network=on", {}));
  assert.equal(job.state, "done", job.error?.detail);
  await started;
  assert.ok(await hasDeparted(killed.folder));
  await waitFor(120_000);
  const { nodes, health } = node.look();
  assert.deepEqual(nodes.map(({ name }) => name), ["n0"]);
  assert.deepEqual(health.expelled, []);
  assert.ok(question.includes(`free disk space: ${formatSize(nodes[0].capacity)} `), question);
  assert.equal(await (await node.fetch("/api/files/a.txt")).text(), "kept");
});

simulatedTest("a killed member that is not retired is started and opened", async () => {
  await using pool = await readmePool(3);
  const [node, killed] = [pool.node(0), pool.node(2)];
  await using restarts = new AsyncDisposableStack();
  restarts.use(restartingOnRequest([node, pool.node(1)]));
  const started = killInDrill(killed).then(() => restarts.use(restartingOnRequest([killed])));
  const job = await untilEnded(node, await begin(node, "network=on"));
  assert.equal(job.state, "done", job.error?.detail);
  await started;
  assert.deepEqual(hostsOf(pool), Array(3).fill("0.0.0.0"));
});

simulatedTest("a flag wins over the switches, and an offline node stops the change", async () => {
  await using pool = await readmePool(2);
  const [node, pinned] = [pool.node(0), pool.node(1)];
  await pinned.stop();
  await until("the absence", () => node.look().nodes.some(({ state }) => state !== "alive"));
  assert.match(
    await textOf(node, "/ui/forms/network/change", { network: true }),
    /Cannot open .*: n1 is offline/,
  );
  await pinned.start(["--host=127.0.0.1"]);
  await pool.settled();
  const because = "because --host is set by the command line";
  assert.ok(
    (await textOf(node, `/ui/network/change?${open}`)).includes(`n1 does not change, ${because}`),
  );
  await change(pool, open);
  assert.ok(await untilWhole(pool));
  assert.deepEqual(hostsOf(pool), ["0.0.0.0", "127.0.0.1"]);
  assert.match(
    await textOf(node, "/ui/network"),
    /Restart n1 yourself.* --host=0.0.0.0 --https-lan/,
  );

  await node.stop();
  await node.start(["--host=127.0.0.1"]);
  assert.equal(node.running.host, "127.0.0.1");
});

simulatedTest("a node that cannot listen keeps its previous settings", async () => {
  await using pool = await readmePool(2);
  const other = pool.node(1);
  other.overrides = { blockPort: 9_999 };
  await other.stop();
  await other.start();
  await pool.settled();
  // The seat of a restart within the process would not check its ports again.
  const listen = Deno.listen;
  Deno.listen = ((options: Deno.ListenOptions) => {
    const isTaken = options.hostname === "0.0.0.0" && options.port === 9_999;
    if (isTaken) throw new Deno.errors.AddrInUse();
    return listen(options);
  }) as never;
  try {
    assert.match(
      await change(pool, open),
      /Cannot open n1 .* previous settings: another program uses port 9999/,
    );
  } finally {
    Deno.listen = listen;
  }
  assert.deepEqual(hostsOf(pool), ["127.0.0.1", "127.0.0.1"]);
  assert.doesNotMatch(await Deno.readTextFile(`${other.folder}/settings.json`), /network|https/);
  assert.match(await textOf(pool.node(0), "/ui/network"), /n1 could not listen on the network/);
  await untilWhole(pool);
  assert.match(await change(pool, open), /The pool is open/);
  assert.deepEqual(hostsOf(pool), ["0.0.0.0", "0.0.0.0"]);
});

for (const index of [0, 1]) {
  Deno.test(`the job finishes after node ${index} loses power at any of its steps`, async () => {
    await forEachCrashPoint((crash) =>
      simulate(2, async (world) => {
        world.savedPoolSeed = 0;
        await using pool = await readmePool(2);
        const { machine } = pool.node(index);
        machine.disk.canLosePower = true;
        machine.disk.onWrite = ({ what, phase }) => {
          if (phase === "before" || !what.includes("settings") || crash.allowsWrite()) return;
          machine.disk.onWrite = undefined;
          machine.cutPower();
        };
        const wishes = new Set<LocalNode>();
        const follow = (node: LocalNode) =>
          node.running.exited.then((exit) => exit === "again" && wishes.add(node));
        pool.nodes.forEach(follow);
        // A node that loses power during this request never responds.
        begin(pool.node(0), open).catch(() => assert.ok(crash.hasHappened));
        await until("an open pool", async () => {
          for (const node of pool.nodes) {
            if (wishes.delete(node)) await node.stop();
            if (node.isRunning) continue;
            await node.start().then(() => void follow(node), () => assert.ok(crash.hasHappened));
          }
          return pool.nodes.every((node) => node.isRunning && node.running.host === "0.0.0.0");
        }, { detail: () => pool.logs() });
        machine.disk.onWrite = undefined;
        if (!pool.node(index).isRunning) await pool.node(index).start();
        assert.ok(await untilWhole(pool));
      }), { gatePoints: 2 });
  });
}

Deno.test("the switches do not apply to a container or a cluster", () => {
  const [wish, base] = [{ network: true, httpsLan: true }, readProcessConfig([])];
  for (const kind of ["container", "cluster"] as const) {
    const { obstacle, isSwitchable } = obstacleTo(wish, { base, kind });
    assert.ok(obstacle?.includes(kind) && !isSwitchable);
  }
  assert.deepEqual(obstacleTo(wish, { base, kind: "service" }), {
    obstacle: null,
    isSwitchable: true,
  });
});

Deno.test("the plan keeps other machines connected", async () => {
  const nodes = ["a", "b"].map((id) => ({ id, name: id, state: "alive" }));
  const refusalOf = async (network: boolean) =>
    (await planNetwork({
      self: "a",
      nodes: () => nodes,
      call: () => Promise.resolve({}),
      isElsewhere: (id: string) => id === "b",
      expelled: () => [],
    } as never, { network, httpsLan: false })).refusal;
  assert.equal(await refusalOf(true), null);
  assert.match(await refusalOf(false) ?? "", /needs the network to reach b/);
});
