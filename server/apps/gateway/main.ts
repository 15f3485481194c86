// Entry of `skyring gateway` and `deno task gateway`. The process around it is gateway_process.ts.

import { join } from "node:path";
import { homeFolder, ownArguments } from "../../platform/program/program.ts";
import { runGatewayProcess } from "./gateway_process.ts";

Deno.exit(await runGatewayProcess(ownArguments(), { dataRoot: join(homeFolder(), "data") }));
