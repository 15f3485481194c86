// The worker with which one member keeps the pool's files in the forms of their policies. It takes
// over conversions whose nodes are gone, and converts the files that no conversion covers.

import type { WorkerOptions } from "../../../platform/work/workers.ts";
import { ConversionLoop, type ConversionLoopPorts } from "./conversion_loop.ts";
import { type PolicyPorts, takeOverConversions } from "./policy_service.ts";

const everyMs = 2_000;

/** Creates the worker. */
export function createConversionWorker(ports: ConversionLoopPorts & PolicyPorts): WorkerOptions {
  const loop = new ConversionLoop(ports);
  return {
    name: "conversion",
    needs: ["isOnDuty", "isWritable"],
    everyMs,
    async step(signal) {
      if (!ports.hasErasure()) {
        loop.standBy();
        return { more: false, progress: "the pool has no storage policies" };
      }
      await takeOverConversions(ports);
      return await loop.step(signal);
    },
    whileWaiting(waitsFor) {
      // A stall of two seconds counts as a pause. A busy machine would never finish its walk.
      if (waitsFor !== "isCaughtUp") loop.standBy();
    },
  };
}
