// The versions that buckets with versioning keep, by their ids, and their locks.

import { versionApi } from "../../shared/api/endpoints/version_endpoints.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import type { keptVersionShape } from "../../shared/api/version_answers.ts";
import { callApi, itemsOf, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { type FileInfo, readFileInfo } from "./file_info.ts";

/** One version of a file, or a delete marker. Its `id` is "null" without versioning. */
export type KeptVersion = Shaped<typeof keptVersionShape>;

/** Until when a version cannot be deleted, in ms since the epoch. */
export type Retention = NonNullable<KeptVersion["retention"]>;

/** Which version. What list() yields will do. */
export type VersionName = Pick<KeptVersion, "name" | "id">;

/** Options for a change that a lock may refuse. */
export interface BypassOptions extends CallOptions {
  /** Overrides a retention in governance mode. */
  readonly bypass?: boolean | undefined;
}

/** How the client's names become those that nodes know, and back. */
interface NameForms {
  hide(name: string): Promise<string>;
  /** undefined for a name that another secret has hidden. */
  show(name: string): Promise<string | undefined>;
}

/** Kept versions. All methods throw SkyringError, or the reason of an abort. */
export class KeptVersions {
  readonly #connection: Connection;
  readonly #names: NameForms;

  constructor(connection: Connection, names: NameForms) {
    this.#connection = connection;
    this.#names = names;
  }

  /** The versions of a file, the newest first, also if it is deleted. */
  async *list(name: string, call: CallOptions = {}): AsyncGenerator<KeptVersion> {
    yield* this.#rows({ name: await this.#names.hide(name) }, call);
  }

  /** The versions of all files in a folder and its subfolders, file by file. */
  async *below(folder: string, call: CallOptions = {}): AsyncGenerator<KeptVersion> {
    yield* this.#rows({ prefix: `${await this.#names.hide(folder.replace(/\/$/, ""))}/` }, call);
  }

  /** Makes a copy of a version the present one. */
  async restore(version: VersionName, call: CallOptions = {}): Promise<FileInfo> {
    const asked = { ...call, query: await this.#query(version) };
    const value = await callApi(this.#connection, versionApi.restoreKeptVersion, asked);
    return { ...readFileInfo(value), name: version.name };
  }

  /** Deletes a version or a marker. If it was the newest, the next one becomes the present. */
  async delete(version: VersionName, { bypass, ...call }: BypassOptions = {}): Promise<void> {
    const query = { ...await this.#query(version), bypass };
    await this.#connection.askJson(...requestFor(versionApi.deleteKeptVersion, { ...call, query }));
  }

  /** Changes the parts of a lock that are given. A retention of null is removed. */
  async lock(
    version: VersionName,
    { retention, legalHold, bypass, ...call }: BypassOptions & {
      readonly retention?: Retention | null | undefined;
      readonly legalHold?: boolean | undefined;
    },
  ): Promise<void> {
    const query = { ...await this.#query(version), bypass };
    const asked = { ...call, query, json: { retention, legalHold } };
    await this.#connection.askJson(...requestFor(versionApi.lockKeptVersion, asked));
  }

  async *#rows(
    query: { readonly name: string } | { readonly prefix: string },
    call: CallOptions,
  ): AsyncGenerator<KeptVersion> {
    const rows = itemsOf(this.#connection, versionApi.listKeptVersions, { ...call, query });
    for await (const row of rows) {
      const name = await this.#names.show(row.name);
      if (name !== undefined) yield { ...row, name };
    }
  }

  async #query({ name, id }: VersionName): Promise<VersionName> {
    return { name: await this.#names.hide(name), id };
  }
}
