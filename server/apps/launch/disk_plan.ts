// The settings of each node, when one command has several disks. Each disk gets a node of its own,
// so that a disk fails alone. All have one zone, so that copies prefer different machines.

import { SkyringError } from "../../../shared/base/errors.ts";
import { type Config, takeFlags } from "./config.ts";
import { settingTable } from "./setting_table.ts";

/** Tells a node which of the disks it has, from 1. A name that it chooses ends with that. */
export const diskNumberVariable = "SKYRING_DISK_NUMBER";
/**
 * Tells a node the addresses of another disk's node, with commas between them. Ports follow the
 * order of the disks, so the addresses that the nodes remember may all be wrong.
 */
export const siblingVariable = "SKYRING_SIBLING";

/**
 * The arguments for the node of one disk. Each port that was set counts up with the disks.
 * @throws {SkyringError} bad_setting
 */
export function argumentsOfDisk(
  index: number,
  { args, config }: { readonly args: readonly string[]; readonly config: Config },
): string[] {
  if (config.renew || config.newPool) {
    const text = `Cannot use --${config.renew ? "renew" : "new-pool"} with several data folders: ` +
      "start once with only the --data that needs it";
    throw new SkyringError("bad_setting", text);
  }
  const flags = new Map(takeFlags(args, {}).flags);
  flags.set("data", config.disks[index] ?? "");
  if (config.name !== undefined && index > 0) flags.set("name", `${config.name}-${index + 1}`);
  for (const { flag, port } of firstPorts(config)) flags.set(flag, String(port + index));
  if (index > 0 && config.advertise.length > 0) {
    flags.set("advertise", config.advertise.flatMap((one) => shifted(one, index)).join());
  }
  return [...flags].map(([flag, text]) => `--${flag}=${text}`);
}

/** The ports that were set. @throws {SkyringError} bad_setting: two disks would get the same */
function firstPorts(config: Config): { readonly flag: string; readonly port: number }[] {
  const ports = Object.entries(settingTable).flatMap(([key, { flag, takes }]) => {
    const port: unknown = Reflect.get(config, key);
    return takes === "PORT" && typeof port === "number" && port !== 0 ? [{ flag, port }] : [];
  }).sort((one, other) => one.port - other.port);
  const count = config.disks.length;
  for (const [at, { flag, port }] of ports.entries()) {
    const next = ports[at + 1];
    if (next === undefined || next.port >= port + count) continue;
    const text = `Cannot use --${next.flag} ${next.port}: with ${count} data folders, ` +
      `--${flag} uses the ports ${port} to ${port + count - 1}`;
    throw new SkyringError("bad_setting", text);
  }
  return ports;
}

/** An address without a port is that of a proxy, which leads to the first node alone. */
function shifted(address: string, by: number): string[] {
  const port = /(?<=\/tcp\/)\d+|(?<=^https?:.*:)\d+(?=\/?$)/;
  return port.test(address) ? [address.replace(port, (text) => String(Number(text) + by))] : [];
}
