// The default zone of this machine. Nodes of one machine must get the same zone, and
// those of two machines different ones. Node.js loads this file, too.

import { spawnSync } from "node:child_process";
import { isIP } from "node:net";
import { hostname } from "node:os";
import process from "node:process";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { readSystemFile } from "./machine_memory.ts";

/** What tells machines apart. The ids are undefined on systems that have none. */
export interface MachineFacts {
  readonly hostname: string;
  /** Made at the first boot of a system. A container has none, or that of its image. */
  readonly machineId: string | undefined;
  /** The same in all containers of a machine, until it boots again. */
  readonly bootId: string | undefined;
  /** Only on macOS, whose host name changes with the network, and need not be unique. */
  readonly platformId?: string | undefined;
}

/** The launcher passes the zone on in this variable, since a node may not read those ids. */
export const machineZoneVariable = "SKYRING_MACHINE_ZONE";
/** The same for the boot ID. */
export const bootIdVariable = "SKYRING_MACHINE_BOOT";

/** Docker calls a machine by the id of its container. */
export const containerId = /^[0-9a-f]{12}$/;
/** Host names that systems come with, so that many machines have them. */
const factoryNames = ("localhost raspberrypi dietpi ubuntu debian fedora archlinux alpine nixos " +
  "truenas openmediavault diskstation nas pve odroid orangepi").split(" ");

/**
 * The zone of a node without --zone. It follows from the host name alone where that names one
 * machine permanently. Stored rosters have these zones, so the rule must not change.
 */
export function zoneOf(facts: MachineFacts, advertise: readonly string[]): string {
  const { hostname: name, machineId, bootId, platformId } = facts;
  const mark = containerId.test(name)
    ? advertise.map(hostOf).find((host) => isIP(host) !== 0) ?? bootId ?? "container"
    : factoryNames.includes(name.toLowerCase().replace(/\..*/, "")) && machineId !== undefined
    ? `${name} ${machineId}`
    : name;
  return toHex(sha256Text(platformId ?? mark)).slice(0, 12);
}

/** The default zone of this process. */
export function machineZone(advertise: readonly string[]): string {
  return process.env[machineZoneVariable] ?? zoneOf({
    hostname: hostname(),
    machineId: readSystemFile("/etc/machine-id").trim() || undefined,
    bootId: machineBootId(),
    platformId: process.platform === "darwin" ? readPlatformId() : undefined,
  }, advertise);
}

function readPlatformId(): string | undefined {
  try {
    const args = ["-rd1", "-c", "IOPlatformExpertDevice"];
    const { stdout } = spawnSync("/usr/sbin/ioreg", args, { encoding: "utf8", timeout: 5_000 });
    return /"IOPlatformUUID" = "([\w-]+)"/.exec(stdout ?? "")?.[1];
  } catch {
    return undefined; // A process in a sandbox may not run programs.
  }
}

/** The ID that Linux draws at each boot; undefined on other systems. */
export function machineBootId(): string | undefined {
  const id = process.env[bootIdVariable] ?? readSystemFile("/proc/sys/kernel/random/boot_id");
  return id.trim().slice(0, 64) || undefined;
}

/** The host of a multiaddr or a URL; empty if the text is neither. */
export function hostOf(address: string): string {
  if (address.startsWith("/")) return address.split("/")[2] ?? "";
  return URL.canParse(address) ? new URL(address).hostname.replace(/^\[|\]$/g, "") : "";
}
