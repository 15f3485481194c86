// Detects that a synced folder is on another machine than before, as after its disk was cloned.
//
// A clone often keeps /etc/machine-id, and macOS has none. Host names change with the network, and
// hardware addresses with the adapter, so only a change of both indicates another machine.
// The saved description is never refreshed, because a clone is often renamed after its first sync.

import * as v from "valibot";
import { storedObject } from "../../../shared/names/record_format.ts";

/** A machine's host name, and the hardware addresses of its network adapters. */
export const hostShape = storedObject({ name: v.string(), adapters: v.array(v.string()) });

type Host = v.InferOutput<typeof hostShape>;

/** Docker and Kubernetes generate such a name, and a hardware address, for each new container. */
const containerName = /^[0-9a-f]{12}$|-[bcdfghj-np-tv-xz24-9]{5}$/;
/** A locally administered address. macOS generates one for each Wi-Fi network. */
const generatedAddress = /^.[26ae]/i;
/** A clone can share the addresses of bridges and other virtual adapters with its original. */
const virtualAdapter = /^(docker|br-|virbr|veth|vboxnet|vmnet|lxcbr|lxdbr)/;

/** Describes this machine. @returns undefined if that would not identify it */
export function readHost(): Host | undefined {
  try {
    const name = Deno.hostname();
    const adapters = Deno.networkInterfaces().filter(({ name }) => !virtualAdapter.test(name))
      .map(({ mac }) => mac).filter((mac) => /[^0:]/.test(mac))
      .filter((mac) => Deno.build.os !== "darwin" || !generatedAddress.test(mac));
    if (adapters.length === 0 || containerName.test(name)) return undefined;
    return { name, adapters: [...new Set(adapters)] };
  } catch {
    return undefined; // The process may lack the permission.
  }
}

/** Whether two descriptions have nothing in common. */
export function isOtherHost(one: Host, other: Host): boolean {
  return one.name !== other.name && !one.adapters.some((mac) => other.adapters.includes(mac));
}
