// Entry of `skyring cluster` and `deno task cluster`: real nodes. cluster_process.ts runs them.

import { join } from "node:path";
import { homeFolder, ownArguments, programFile } from "../../platform/program/program.ts";
import { runClusterProcess } from "./cluster_process.ts";

Deno.exit(
  await runClusterProcess(ownArguments(), {
    entry: programFile("node"),
    dataRoot: join(homeFolder(), "data"),
  }),
);
