// Steps of the operator and of the world: nodes that stop and start, and time.

import { setAddress } from "./address_steps.ts";
import { createEdgeKey } from "./edge_steps.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { passInShortJumps, skipWaitForGap } from "../clock_gaps.ts";
import { backupSteps } from "./backup_steps.ts";
import { dayMs, isLive, type Model, token } from "./model.ts";
import { filesBelow, keepMs } from "./model_files.ts";
import { checkReadable, readAs } from "./reads.ts";
import { closeOffice, sleepWithLongerWait } from "./sleep_steps.ts";
import { type Act, allOf, pickAdmin, type Step, Violation } from "./step.ts";
import { Visitor } from "./visitor.ts";

const byOperator = { who: token, way: "cli", names: [], outcome: "done" } as const;
const times = { "11 minutes": 660_000, "2 days": 2 * dayMs, "31 days": 31 * dayMs };
/** Short jumps must not add up to the time of a lock or of expiry, which would then be in doubt. */
const shortJumpsMsMax = 12 * dayMs;
const recountMs = 5_000;

const stopNode: Step = {
  name: "stop a node",
  weight: 5,
  plan(model, dice) {
    if (model.nodes < 3 || model.stoppedNode !== undefined) return;
    const index = dice.oneOf("node", [0, 1, 2]);
    if (dice.explores("interrupted jobs", 0.5) && dice.chance("during a job", 0.5)) {
      return restartDuringJob(model, { index, job: dice.oneOf("job", ["resize", "heal --read"]) });
    }
    if (dice.explores("machines that sleep", 0.5) && dice.chance("sleeps", 0.5)) {
      return sleepWithLongerWait(model, index);
    }
    // Other steps could not use a content that needs this node, so it comes back at once.
    const returns = model.needsAllNodes;
    return {
      ...byOperator,
      says: `stops node ${index + 1}${returns ? " for a moment" : ""}`,
      async perform({ stage }) {
        stage.script.push(`skyring cluster stop node-${index + 1}`);
        // A client that was given only this node must continue on another one.
        const node = stage.pool.node(index);
        const follower = new SkyringClient(node.url, { token: testToken, follow: true });
        await stage.pool.settled();
        await follower.nodes.status();
        await node.stop();
        await stage.settled();
        await follower.nodes.status();
        const { url } = stage.pool.node((index + 1) % model.nodes);
        const admin = new Visitor(stage, { who: token, url });
        for (const name of filesBelow(model).keys()) await checkReadable(admin, { model, name });
        await checkHealed(admin);
        if (returns) await startAgain(admin, { model, index });
        return { ok: true };
      },
      apply: (model) => void (model.stoppedNode = returns ? undefined : index),
    };
  },
};

/** The job must finish by itself after the restart, and changes nothing that users see. */
function restartDuringJob(model: Model, { index, job }: { index: number; job: string }): Act {
  return {
    ...byOperator,
    says: `restarts node ${index + 1} during ${job}`,
    async perform(visitor) {
      const { stage } = visitor;
      const node = stage.pool.node(index);
      const admin = new Visitor(stage, { who: token, url: node.url });
      const { id, capacity } = await node.json("/api/status");
      const started = job === "resize"
        ? await admin.json("PUT", `/api/nodes/${id}/capacity`, { bytes: capacity - 1 })
        : await admin.api("POST", "/api/heal/read");
      if (!started.ok) return started;
      stage.script.push(`# Kill node-${index + 1} as soon as it has begun ${job}.`);
      node.kill();
      await startAgain(visitor, { model, index });
      const { state, note } = await until("the end of the job", async () => {
        const snapshot = await node.json(`/api/jobs/${JSON.parse(started.text).job}`);
        return snapshot.endedAt !== null && snapshot;
      });
      if (state !== "done") throw new Violation("result", `${job} failed after a restart: ${note}`);
      return { ok: true };
    },
    apply() {},
  };
}

const startNode: Step = {
  name: "start the node",
  weight: 5,
  plan(model) {
    const index = model.stoppedNode;
    return index === undefined ? undefined : {
      ...byOperator,
      says: `starts node ${index + 1}`,
      async perform(visitor) {
        await startAgain(visitor, { model, index });
        return { ok: true };
      },
      apply: (model) => void (model.stoppedNode = undefined),
    };
  },
};

const wait: Step = {
  name: "let time pass",
  weight: 2,
  plan(model, dice) {
    const time = dice.oneOf("time", ["11 minutes", "2 days", "31 days"]);
    // The others would remove a node that stays away for long.
    if (model.stoppedNode !== undefined || model.now % times["31 days"] > shortJumpsMsMax) return;
    // Nodes that have not compared their catalogs for a month rebuild them, at no fixed moment.
    if (model.nodes > 1 && time === "31 days") return;
    const isClosed = dice.explores("machines that sleep", 0.5) && dice.chance("closed", 0.7);
    return {
      ...byOperator,
      says: isClosed ? `switches all nodes off for ${time}` : `waits ${time}`,
      async perform({ stage }) {
        const [ms, isLong] = [times[time], time === "31 days"];
        const how = isLong ? ", and let the node run for a day so that it believes that" : "";
        stage.script.push(`# Set the clock ahead by ${time}${how}.`);
        if (isClosed) {
          await closeOffice(stage, { ms, dice });
          if (isLong) await skipWaitForGap(stage.pool.node(0));
        } else if (isLong) await passInShortJumps(stage.pool.node(0), ms);
        else stage.world.epochMs += ms;
        await stage.settled();
        return { ok: true };
      },
      apply(model) {
        model.now += times[time];
        for (const upload of model.uploads) upload.isOld ||= times[time] > dayMs;
        if (times[time] < keepMs) return;
        // The pool forgets a delete after 30 days, and an older backup would undo it.
        model.backup = model.backupRuns = undefined;
        model.points = [];
        for (const entry of model.files.values()) entry.deleted = undefined;
      },
    };
  },
};

const setVoters: Step = {
  name: "set the voters",
  weight: 1,
  plan(model, dice) {
    const admin = pickAdmin(model, dice, ["api", "dashboard", "cli"]);
    if (admin === undefined || model.stoppedNode !== undefined) return;
    const count = dice.oneOf("count", [3, 3, 5]);
    return {
      ...admin,
      says: `asks for ${count} voters`,
      names: [],
      outcome: allOf(admin.outcome, count <= model.nodes),
      perform: (visitor) =>
        admin.way === "cli"
          ? visitor.cli("voters", String(count))
          : admin.way === "api"
          ? visitor.json("PUT", "/api/voters", { count })
          : visitor.form("/ui/forms/voters/set", { count }),
      apply() {},
    };
  },
};

/** None of these values may change what the model expects of files, versions or the trash. */
const changeSetting: Step = {
  name: "change a pool setting",
  weight: 1,
  plan(model, dice) {
    const admin = pickAdmin(model, dice);
    if (admin === undefined || model.stoppedNode !== undefined) return;
    const change = dice.oneOf("setting", [
      "keep-versions 30d12h",
      "versions-share 60",
      "keep-versions 6m",
    ]);
    const [flag = "", value = ""] = change.split(" ");
    return {
      ...admin,
      says: `sets ${change} without confirming a loss`,
      names: [],
      outcome: allOf(admin.outcome, value === "30d12h"),
      logs: { action: "pool.setting", subject: flag, detail: () => value },
      perform: (visitor) =>
        admin.way === "cli"
          ? visitor.cli("settings", "set", flag, value)
          : admin.way === "api"
          ? visitor.json("PUT", `/api/settings/${flag}`, { value })
          : visitor.form(
            "/ui/forms/settings/save",
            value === "6m" ? { flag, value: "6", unit: "minutes" } : { flag, value },
          ),
      apply() {},
    };
  },
};

export const poolSteps = [
  ...backupSteps,
  changeSetting,
  setAddress,
  createEdgeKey,
  setVoters,
  stopNode,
  startNode,
  wait,
];

/** A node has missed all that happened meanwhile. Ended credentials try it before it catches up. */
async function startAgain(
  { stage }: Visitor,
  { model, index }: { readonly model: Model; readonly index: number },
): Promise<void> {
  const node = stage.pool.node(index);
  stage.script.push(`skyring cluster start node-${index + 1}`);
  await node.start();
  for (const who of model.credentials.filter((one) => !isLive(model, one))) {
    const [name] = filesBelow(model, who.folder).keys();
    if (name !== undefined) {
      await readAs(new Visitor(stage, { who, url: node.url }), { model, name });
    }
  }
  await stage.settled();
  const { url } = stage.pool.node((index + 1) % model.nodes);
  await checkHealed(new Visitor(stage, { who: token, url }));
}

/** If any node says "Healed", all nodes run, and every file has the copies that it asks for. */
async function checkHealed(admin: Visitor): Promise<void> {
  const { pool, judgments } = admin.stage;
  const isRepairing = () => pool.running.some((node) => node.look().outage?.stage === "repairing");
  // A full pool may never finish, which is no violation.
  const endsAt = performance.now() + recountMs;
  await until("the recount", () => !isRepairing() || performance.now() > endsAt);
  const claimant = pool.running.find((node) => node.look().outage?.stage === "healed");
  if (claimant === undefined) return;
  const fail = (text: string) =>
    new Violation("result", `${claimant.name} says Healed, but ${text}`);
  if (pool.running.length < pool.nodes.length) throw fail("a node is stopped");
  for (const { name, replicas } of (await admin.get("/api/files?limit=1000")).items) {
    judgments.count("result: Healed means that no file lacks a copy");
    if (replicas.least < replicas.wanted) throw fail(`${name} has ${replicas.least} copies`);
  }
}
