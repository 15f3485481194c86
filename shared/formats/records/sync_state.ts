// What the state of `sync` lacks if an earlier release wrote it. Its schemas are in server/sync/.
//
//   0.6.0  no `user`, and perhaps no `folder`. The next pass binds the state to those that it has
//   0.7.0  no `excludes`, which means none. The state of `sync --all` has no `machine`
//   0.8.0  no `hasSamples`, and `freed` lists folders (see state_migrations.ts for both). The state
//          of `sync --all` has no `host`
//   0.11.0 no `direction`, which means two-way. It would sync a one-way folder in both directions,
//          and so delete files. It refuses another user's folder, so such a state has a prefix
//          before its `user`

import type * as v from "valibot";
import {
  type Explicit,
  type RecordFormat,
  withExplicitAbsences,
} from "../../names/record_format.ts";
import type { Direction } from "../../sync/direction.ts";

const oneWayPrefix = "one-way:";

interface StoredBinding {
  readonly direction?: Direction | undefined;
  readonly user?: string | undefined;
  readonly folder?: string | undefined;
}

/** A state whose `user` and `folder` are null while they are unknown. */
export type UpgradedState<Stored> = Explicit<
  Stored,
  { readonly user: null; readonly folder: null; readonly direction: "two-way" }
>;

/** The format of a folder's state, or of the part of it that `schema` selects. */
export function syncStateFormat<Stored extends StoredBinding>(
  schema: v.GenericSchema<unknown, Stored>,
): RecordFormat<UpgradedState<Stored>, Stored> {
  const absent = { user: null, folder: null, direction: "two-way" } as const;
  const { upgrade, toStored } = withExplicitAbsences(schema, absent);
  return {
    schema,
    upgrade: (stored) =>
      upgrade(
        stored.user?.startsWith(oneWayPrefix)
          ? { ...stored, user: JSON.parse(stored.user.slice(oneWayPrefix.length)) }
          : stored,
      ),
    toStored(value) {
      const stored = toStored(value);
      if (stored.direction === undefined) return stored;
      return { ...stored, user: oneWayPrefix + JSON.stringify(stored.user ?? null) };
    },
  };
}

/** The format of the state of `sync --all`. Its `machine` is null until one has claimed it. */
export function viewStateFormat<Stored extends { readonly machine?: string | undefined }>(
  schema: v.GenericSchema<unknown, Stored>,
): RecordFormat<Explicit<Stored, { readonly machine: null }>, Stored> {
  return withExplicitAbsences(schema, { machine: null } as const);
}
