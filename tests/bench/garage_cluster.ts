// Configures and starts Garage with three copies and fsync, on loopback or on hosts of the lab.

import { join } from "node:path";
import { succeed } from "../release/releases.ts";
import { untilReady } from "./rival_process.ts";
import { region } from "./s3_client.ts";

/** Where one Garage node runs. Addresses have the form HOST:PORT. */
export interface GarageNode {
  readonly zone: string;
  readonly folder: string;
  readonly s3Address: string;
  readonly rpcAddress: string;
  /** The command prefix that enters the node's network namespace. */
  readonly wrapper?: readonly string[];
  /** Starts the server process, which the caller must stop. */
  readonly start: (command: readonly string[]) => void;
}

/** Joins the nodes into a cluster in which `key` may create buckets. */
export async function formGarage(
  nodes: readonly GarageNode[],
  key: { readonly id: string; readonly secret: string },
): Promise<void> {
  for (const { folder, s3Address, rpcAddress, start } of nodes) {
    await Deno.mkdir(folder, { recursive: true });
    await Deno.writeTextFile(
      join(folder, "garage.toml"),
      [
        `metadata_dir = "${join(folder, "meta")}"`,
        `data_dir = "${join(folder, "data")}"`,
        ...['db_engine = "lmdb"', "replication_factor = 3"],
        ...["data_fsync = true", "metadata_fsync = true"],
        ...[`rpc_bind_addr = "${rpcAddress}"`, `rpc_public_addr = "${rpcAddress}"`],
        `rpc_secret = "${key.secret}"`,
        ...["[s3_api]", `s3_region = "${region}"`, `api_bind_addr = "${s3Address}"`],
      ].join("\n"),
    );
    start(["env", "RUST_LOG=garage=warn", "garage", "-c", join(folder, "garage.toml"), "server"]);
  }
  const run = async (words: string, node = nodes[0]) => {
    const garage = [...node?.wrapper ?? [], "garage", "-c", `${node?.folder}/garage.toml`];
    let output = "";
    const attempt = async () => output = await succeed("env", [...garage, ...words.split(" ")], {});
    await untilReady("Garage", () => attempt().then(() => true, () => false));
    return output.trim();
  };
  for (const [at, node] of nodes.entries()) {
    const id = await run("node id -q", node);
    for (const earlier of nodes.slice(0, at)) await run(`node connect ${id}`, earlier);
    await run(`layout assign -z ${node.zone} -c 40G ${id.slice(0, 16)}`);
  }
  await run("layout apply --version 1");
  await run(`key import --yes ${key.id} ${key.secret}`);
  await run(`key allow --create-bucket ${key.id}`);
}
