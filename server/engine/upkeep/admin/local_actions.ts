// Handles orders to this node from any source. It makes a plan, refuses, or starts a job. Leave and
// resize are jobs; a stop happens at once.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import type { ControlReply } from "../../../../shared/upkeep/admin/control_message.ts";
import type { Order } from "./control.ts";
import type { Jobs } from "./jobs.ts";
import { type LeavePorts, planLeave, proposedMark, referencesWaitMs, runLeave } from "./leave.ts";
import { assertPlan, planMoves, type Planning } from "./move_plan.ts";
import { assertFits, planResize, type ResizePorts, runResize } from "./resize.ts";

export interface LocalActionsOptions {
  readonly jobs: Jobs;
  readonly name: string;
  readonly leave: LeavePorts;
  readonly resize: ResizePorts;
  /** Ends the node after the answer was sent. */
  readonly stop: (how: "end" | "kill", downtimeMs?: number) => void;
  /** Whether a launcher or service manager would start this process again. */
  readonly canRestart: () => boolean;
}

/** What this node can be ordered to do. */
export interface LocalActions {
  /** @throws {SkyringError} why not */
  obey(order: Order): Promise<ControlReply>;
  /** Whether this node is leaving, and whether that can still be cancelled. */
  leaving(): "no" | "begun" | "proposed";
}

/** Shorter than the time for which the caller waits. */
const planMsMax = 45_000;

/** Refuses an order whose plan is unsafe. @throws {SkyringError} conflict, full */
export function assertOrder(
  plan: MovePlan,
  order: Extract<Order, { kind: "leave" | "resize" }>,
): void {
  // Estimated sizes include unused blocks, so only the exact plan may refuse for lack of space.
  if (plan.estimated) return assertPlan({ ...plan, neededBytes: 0 }, order);
  if (order.kind === "resize" && !order.force) assertFits(plan, order.bytes);
  assertPlan(plan, order);
}

/** Creates the actions. Jobs.resume() continues unfinished jobs of an earlier process. */
export function createLocalActions(options: LocalActionsOptions): LocalActions {
  const { jobs, name, leave, resize } = options;
  // The node keeps running for a moment after its job, so that clients see the result.
  let hasLeft = false;
  jobs.register("leave", async (run) => {
    await runLeave(leave, run);
    hasLeft = true;
  });
  jobs.register("capacity", (run) => runResize(resize, run));

  const assertFree = (doing: string): void => {
    if (hasLeft) throw new SkyringError("conflict", `Cannot ${doing}: ${name} has left the pool`);
    assertNoMove(jobs, doing);
  };

  async function obey(order: Order): Promise<ControlReply> {
    const signal = AbortSignal.timeout(planMsMax);
    try {
      return await carryOut(order, { signal, mayEstimate: true });
    } catch (cause) {
      if (cause !== signal.reason) throw cause;
      const text = `Cannot plan the change in time: send the command to ${name} itself`;
      throw new SkyringError("timeout", text, { cause });
    }
  }

  async function carryOut(order: Order, planning: Planning): Promise<ControlReply> {
    switch (order.kind) {
      case "leave": {
        const { dryRun, force, erase } = order;
        const [running] = jobs.unfinished("leave");
        const isRepeated = running !== undefined && (!erase || running.params["erase"] === true);
        if (isRepeated && !dryRun) return { kind: "job", job: running.snapshot };
        const doing = erase ? "leave and erase" : "leave";
        if (!dryRun) assertFree(doing);
        const plan = await planLeave(leave, { ...planning, withinMs: referencesWaitMs });
        if (dryRun) return { kind: "plan", plan };
        assertOrder(plan, order);
        // Another request may have started a job during the plan.
        assertFree(doing);
        const job = await jobs.start("leave", {
          what: `remove ${name} from the pool${erase ? " and erase it" : ""}`,
          params: { force, ...erase && { erase } },
        });
        return { kind: "job", job };
      }
      case "stop": {
        if (order.downtimeMs !== undefined && !options.canRestart()) {
          const text = `Cannot kill ${name} for a limited time: nothing would restart it. ` +
            "Kill it without a time, and start it again yourself";
          throw new SkyringError("conflict", text);
        }
        if (order.dryRun) {
          const members = leave.consensus.roster()?.members ?? [];
          const plan = await planMoves(leave, { ...planning, action: "stop", members });
          return { kind: "plan", plan };
        }
        options.stop(order.kill ? "kill" : "end", order.downtimeMs);
        return { kind: "done" };
      }
      case "resize": {
        const { bytes, dryRun, force } = order;
        if (!dryRun) assertFree("resize");
        const plan = await planResize(resize, bytes, planning);
        if (dryRun) return { kind: "plan", plan };
        assertOrder(plan, order);
        assertFree("resize");
        const params = { bytes, force, estimated: plan.estimated === true };
        const what = `resize ${name} to ${formatSize(bytes)}`;
        const job = await jobs.start("capacity", { what, params });
        return { kind: "job", job };
      }
      case "cancel":
        return { kind: "job", job: await jobs.cancel(order.id) };
      default:
        return order satisfies never;
    }
  }

  return {
    obey,
    leaving: () => {
      const [job] = jobs.unfinished("leave");
      if (job === undefined) return hasLeft ? "proposed" : "no";
      return job.mark === proposedMark ? "proposed" : "begun";
    },
  };
}

/** A leave and a resize each plan where this node's blocks go, so only one may run. */
function assertNoMove(jobs: Jobs, doing: string): void {
  const [job] = [...jobs.unfinished("leave"), ...jobs.unfinished("capacity")];
  if (job === undefined) return;
  const { id, what } = job.snapshot;
  throw new SkyringError("conflict", `Cannot ${doing}: "${what}" is in progress`, {
    data: { job: id },
  });
}
