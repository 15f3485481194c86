// The program of a node: `skyring node` and `deno task node` start it. The process around a node is
// node_process.ts; what a node is made of, and in which order it starts and stops, is node.ts.

import { drillExitCode } from "./apps/launch/drill_mark.ts";
import { eraseHome, temporaryHome } from "./apps/launch/temporary_home.ts";
import { startNode } from "./apps/node/node.ts";
import { runNodeProcess } from "./apps/node/node_process.ts";
import { ownArguments } from "./platform/program/program.ts";

const code = await runNodeProcess(startNode, ownArguments());
const home = temporaryHome();
// Its launcher may have been killed.
if (home !== undefined && code !== drillExitCode) eraseHome(home);
Deno.exit(code);
