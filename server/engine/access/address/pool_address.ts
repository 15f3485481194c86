// The pool's stored addresses: its mDNS name, and a URL that an admin may set. Only an admin
// changes a stored name, because links, cookies and drives depend on it.
//
// The record's ID is the pool's lineage, so a pool that merges into this one cannot rename it.
// Forcing out lost nodes starts a new lineage, which inherits the record of the previous one.

import * as v from "valibot";
import {
  addressAdvice,
  type AddressedNode,
  commonPort,
} from "../../../../shared/access/address/address_rules.ts";
import type { AddressStatus } from "../../../../shared/api/address_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { addressFolder } from "../../../../shared/names/own_names.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

const shape = v.object({
  url: v.optional(v.pipe(v.string(), v.url())),
  lan: v.optional(v.object({ name: v.string(), port: v.number() })),
});
/** The records, by the lineage of their pool. */
export const addressRecords = { folder: addressFolder, shape, isUrgent: true } as const;

type Stored = v.InferOutput<typeof shape>;
export type LanAddress = NonNullable<Stored["lan"]>;

interface AddressPorts {
  readonly own: OwnRecords;
  readonly roster: () => Pick<Roster, "lineage" | "parent" | "older"> | undefined;
  readonly nodes: () => readonly AddressedNode[];
}

/** Reads and changes the pool's addresses. */
export class PoolAddress {
  readonly #ports: AddressPorts;

  constructor(ports: AddressPorts) {
    this.#ports = ports;
  }

  /** This node's copy, from memory. */
  stored(): Stored {
    const [roster, index] = [this.#ports.roster(), this.#ports.own.localIndex(addressRecords)];
    return [roster, roster?.parent, ...roster?.older ?? []]
      .flatMap((place) => index.all().find(({ id }) => id === place?.lineage)?.value ?? [])[0] ??
      {};
  }

  status(): AddressStatus {
    const [{ url, lan }, nodes] = [this.stored(), this.#ports.nodes()];
    const namesIn = (state: string) =>
      nodes.filter(({ mdns }) => mdns?.state === state && (!mdns.name || mdns.name === lan?.name))
        .map(({ name }) => name);
    return {
      customUrl: url ?? null,
      lanUrl: lan ? lanUrlOf(lan) : null,
      answering: namesIn("answering"),
      standby: namesIn("standby"),
      advice: addressAdvice({ customHost: url && new URL(url).hostname, lan, nodes }),
    };
  }

  /** Stores the mDNS name, unless the pool already has one. */
  keepName(lan: LanAddress): Promise<void> {
    return this.#change((stored) => ({ ...stored, lan: stored.lan ?? lan }));
  }

  /**
   * Sets the URL, or removes it with null. NAME.local also removes it, and replaces the mDNS name.
   * @throws {SkyringError} bad_setting, not_ready; as OwnRecords.change()
   */
  async set(address: string | null): Promise<void> {
    const change = address === null ? {} : this.#parse(address.trim());
    await this.#change((stored) => ({ ...stored, url: undefined, ...change }));
  }

  #parse(text: string): Stored {
    const hasScheme = /^https?:\/\//i.test(text);
    const url = URL.parse(hasScheme ? text : `http://${text}`);
    const name = url?.hostname.replace(/\.$/, "") ?? "";
    const isLanName = /^(?!-)[a-z\d-]{1,63}(?<!-)\.local$/.test(name);
    if (url === null || !/^[\w.:[\]-]+$/.test(name) || !hasScheme && !isLanName) {
      throw invalid("expected a URL such as https://files.example.org, or NAME.local");
    }
    if (name.split(".").includes("")) throw invalid("its host name has a misplaced dot");
    if (url.port === "0") throw invalid("its port must be from 1 to 65535");
    if (url.href !== `${url.origin}/`) throw invalid("it must have no path, query or user name");
    if (isLoopback(name) || ["0.0.0.0", "[::]"].includes(name)) {
      throw invalid("other devices cannot reach it");
    }
    if (!isLanName) return { url: url.origin };
    if (url.protocol === "https:") throw invalid(`enter ${name}; --https-lan adds HTTPS to it`);
    const capable = this.#ports.nodes().filter(({ mdns }) => mdns !== undefined);
    const givenPort = /:(\d+)\/?$/.exec(text)?.[1];
    const port = givenPort === undefined ? commonPort(capable) : Number(givenPort);
    if (port === undefined || !capable.some(({ mdns }) => mdns?.port === port)) {
      throw invalid(
        `no node can answer ${name}${givenPort ? ` on port ${port}` : ""}. That needs a node on ` +
          "a private network, without --no-mdns, --https or --tls-cert. For a gateway or " +
          "container, use a DNS name or IP address",
      );
    }
    return { lan: { name, port } };
  }

  async #change(edit: (stored: Stored) => Stored): Promise<void> {
    const id = this.#ports.roster()?.lineage;
    if (id === undefined) {
      throw new SkyringError("not_ready", "Cannot set the address: the node has not joined yet");
    }
    const inherited = this.stored();
    await this.#ports.own.change(addressRecords, {
      id,
      edit: (stored) => edit(stored ?? inherited),
    });
  }
}

/** The origin for an mDNS name. It uses HTTP, since new devices do not trust the pool CA. */
export function lanUrlOf({ name, port }: LanAddress): string {
  return new URL(`http://${name}:${port}`).origin;
}

function invalid(reason: string): SkyringError {
  return new SkyringError("bad_setting", `Cannot use that address: ${reason}`);
}
