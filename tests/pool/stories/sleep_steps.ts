// Variants of the steps in pool_steps.ts, for machines that sleep or are switched off at night.

import { waitFor } from "../../../shared/peer/wait.ts";
import type { Dice } from "./dice.ts";
import { type Model, token } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { checkReadable } from "./reads.ts";
import type { Stage } from "./stage.ts";
import { type Act, Violation } from "./step.ts";
import { Visitor } from "./visitor.ts";

const periodicTasks = ["scrubber", "collector", "expiry", "versions", "snapshots", "old records"];
/** By default, a pool on one machine removes a failed node within this time. */
const sleepMs = 50_000;

/** Switches all nodes off just after waking a periodic task, and starts them `ms` later. */
export async function closeOffice(stage: Stage, { ms, dice }: { ms: number; dice: Dice }) {
  const { nodes } = stage.pool;
  const task = dice.pick("task", periodicTasks);
  await stage.wake(task);
  await Promise.all(nodes.map((node, index) => {
    const losesPower = dice.chance(`node ${index} loses power`, 0.5);
    stage.script.push(`# ${losesPower ? "Unplug" : "Stop"} node-${index + 1} during "${task}".`);
    return losesPower ? node.machine.cutPower() : node.stop();
  }));
  stage.world.epochMs += ms;
  stage.script.push("# Start all nodes.");
  await Promise.all(nodes.map((node) => node.start()));
  await stage.settled();
  const overdue = nodes.flatMap((node) => node.look().health.problems)
    .find(({ code }) => code === "task_overdue" || code === "scrub_overdue");
  if (overdue) throw new Violation("expected", `time off raised an alarm: ${overdue.message}`);
}

/** With a longer grace period, a sleeping node stays a member, and its files stay readable. */
export function sleepWithLongerWait(model: Model, index: number): Act {
  return {
    who: token,
    way: "cli",
    names: [],
    says: `sets a longer wait, and lets node ${index + 1} sleep`,
    outcome: "done",
    async perform(visitor) {
      const answer = await visitor.cli("settings", "set", "grace", "4d");
      if (!answer.ok) return answer;
      const { stage } = visitor;
      const sleeper = stage.pool.node(index);
      const other = stage.pool.node((index + 1) % model.nodes);
      stage.script.push(`# Unplug node-${index + 1} for ${sleepMs / 1_000} seconds.`);
      sleeper.machine.cutPower();
      await waitFor(sleepMs);
      const { roster } = await other.json("/api/status");
      if (roster.members < model.nodes) throw new Violation("expected", "the node was removed");
      const admin = new Visitor(stage, { who: token, url: other.url });
      for (const name of filesBelow(model).keys()) await checkReadable(admin, { model, name });
      await sleeper.start();
      await stage.settled();
      return { ok: true };
    },
    apply() {},
  };
}
