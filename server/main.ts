// The program of a node: `skyring node` and `deno task node` start it. The process around a node is
// node_process.ts; what a node is made of, and in which order it starts and stops, is node.ts.

import { startNode } from "./apps/node/node.ts";
import { runNodeProcess } from "./apps/node/node_process.ts";
import { ownArguments } from "./platform/program/program.ts";

Deno.exit(await runNodeProcess(startNode, ownArguments()));
