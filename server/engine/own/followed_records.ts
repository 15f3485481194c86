// The pool's own records as this node's catalog has them, for readers that cannot wait, such as the
// health report.

import * as v from "valibot";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { valueHeader } from "../../../shared/names/own_names.ts";
import type { Catalog } from "../names/catalog.ts";
import type { OwnKind, OwnRecord } from "./own_records.ts";

/** A record with its id. */
export type KnownRecord<Value> = Pick<OwnRecord<Value>, "id" | "value">;

/** What following needs of a catalog. */
export type FollowedCatalog = Pick<Catalog, "names" | "onChange">;

const pageRows = 256;

/** Returns all records of one kind. They are read again only after one of them has changed. */
export function followRecords<Value extends Readonly<Record<string, unknown>>>(
  catalog: FollowedCatalog,
  { folder: prefix, shape }: OwnKind<Value>,
): () => readonly KnownRecord<Value>[] {
  let known: KnownRecord<Value>[] | undefined;
  catalog.onChange((changes) => {
    if (changes.some(({ entry }) => entry.key.name.startsWith(prefix))) known = undefined;
  });
  function* read(): Generator<KnownRecord<Value>> {
    for (let after: string | undefined;;) {
      const page = catalog.names("file", { prefix, after, limit: pageRows });
      for (const { key: { name }, value } of page) {
        const parsed = parseOwnRecord({ shape }, value.body);
        if (parsed !== undefined) yield { id: name.slice(prefix.length), value: parsed };
        after = name;
      }
      if (page.length < pageRows) return;
    }
  }
  return () => known ??= [...read()];
}

/** The value in the body of a live record; undefined if it does not match the schema. */
export function parseOwnRecord<Value>(
  { shape }: { readonly shape: v.GenericSchema<unknown, Value> },
  body: Uint8Array,
): Value | undefined {
  const json = decodeCurrent(body)?.headers?.[valueHeader] ?? "{}";
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), shape), json);
  return parsed.success ? parsed.output : undefined;
}
