// Advice on how a pool's machines and disks are set up. It causes no alert, since the owner may
// have chosen it.

import type { Advice } from "./problem.ts";
import { counted } from "../../base/words.ts";
import { badBlocksMs } from "./node_problems.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";

/** Reports nodes that have found their block folder empty, as on a new or unmounted disk. */
export function emptiedAdvice({ present, now }: Survey): Advice[] {
  return present.flatMap(({ name, report }) => {
    const { emptied = 0, lastAt = 0 } = report?.badBlocks ?? {};
    return emptied === 0 || now - lastAt > badBlocksMs ? [] : [{
      code: "blocks_emptied",
      message: `${name} started with an empty block folder, and had to fetch ${
        counted(emptied, "block")
      } again.`,
      action: "If you did not replace or empty its disk, check that the disk is mounted.",
    }];
  });
}

/** Reports nodes on a network that would stay offline after their machine restarts. */
export function serviceAdvice({ present }: Survey): Advice[] {
  const nodes = present.filter(({ report }) => report?.noService);
  return nodes.length === 0 ? [] : [{
    code: "not_a_service",
    message: `${namesOf(nodes)} ${
      verbFor(nodes, [
        "does not run as a service, so it stays",
        "do not run as services, so they stay",
      ])
    } offline after a reboot.`,
    action:
      "On each such machine, stop the node, and run `skyring service install` with its flags.",
  }];
}
