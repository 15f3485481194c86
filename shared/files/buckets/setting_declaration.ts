// These types describe how setting_table.ts declares a bucket's setting. The three schemas of a
// setting determine the keys and types of its other parts, so a missing part does not compile.

import type * as v from "valibot";
import type { Reading } from "../../base/units.ts";

type Values<Entries extends v.ObjectEntries> = v.InferOutput<v.ObjectSchema<Entries, undefined>>;

/** The schemas of a setting's fields, by the names of those fields. */
export interface SettingShapes {
  /** In the bucket's record. They are optional, and accept whatever any release has stored. */
  readonly stored: v.ObjectEntries;
  /** In the API's responses. */
  readonly shown: v.ObjectEntries;
  /** In the API's requests. They are optional, and `null` removes a value. */
  readonly accepted: v.ObjectEntries;
}

/**
 * What a folder's rename does with a stored field; null if the field does not move. Jobs store the
 * ID, so it must not change. Public access and expiry can apply to subfolders, so
 * shared/jobs/folders/folder_settings.ts describes those.
 */
export type RenameRule<Value> =
  | { readonly id: string; readonly describe: (value: Value) => string | false }
  | { readonly id: "public" | "expiry" }
  | null;

/** A flag of `skyring bucket`. */
export interface SettingFlag<Value> {
  /** As the help shows it, such as `--quota SIZE`. */
  readonly usage: `--${string} ${string}`;
  readonly help: string;
  /** `readFile` returns undefined if there is no such file. */
  readonly read: (text: string, readFile: (path: string) => string | undefined) => Reading<Value>;
}

/** A field of the form on a bucket's page. */
export type FormField<View> =
  & {
    readonly name: string;
    readonly label: string;
    /** The text of the current value; undefined hides the field. */
    readonly show: (view: View) => string | undefined;
  }
  & (
    | { readonly kind: "text" | "size" | "days" }
    | {
      readonly kind: "choice";
      readonly choices: (view: View) => readonly (readonly [value: string, words: string])[];
    }
  );

/** The part of the form that sets one field of a request. */
export interface SettingForm<Value, View> {
  readonly fields: readonly FormField<View>[];
  /** Gets the text of each field. The value undefined changes nothing. */
  readonly read: (...texts: string[]) => Reading<Value | undefined>;
}

/** One field of a request: how it is stored, and how people set it. */
export interface SettingOption<Value, Stored, View> {
  /** Returns the stored fields that change; undefined removes one. */
  readonly store: (value: Value, current: { stored: Stored; bucket: string }) => Stored;
  readonly flag: SettingFlag<Value>;
  /** The setting's field in the main form of the bucket's page, or null if it has none there. */
  readonly form: SettingForm<Value, View> | null;
  /** True if it also applies to top-level folders whose names S3 does not allow. */
  readonly isForAnyFolder?: true;
}

/** Everything about a setting besides its schemas. */
export interface SettingRules<Shapes extends SettingShapes> {
  readonly rename: {
    readonly [Field in keyof Shapes["stored"]]: RenameRule<
      NonNullable<v.InferOutput<Shapes["stored"][Field]>>
    >;
  };
  readonly view: (stored: Values<Shapes["stored"]>, bucket: string) => Values<Shapes["shown"]>;
  /** The setting in words, by label. A row without a text is omitted. */
  readonly rows: (
    view: Values<Shapes["shown"]> & { readonly public: string },
  ) => Readonly<Record<string, string | null | false>>;
  readonly options: {
    readonly [Field in keyof Shapes["accepted"]]: SettingOption<
      Exclude<v.InferOutput<Shapes["accepted"][Field]>, undefined>,
      Values<Shapes["stored"]>,
      Values<Shapes["shown"]>
    >;
  };
}

/** A setting as code that handles all settings sees it. */
export interface Setting<Shapes extends SettingShapes = SettingShapes> {
  readonly shapes: Shapes;
  readonly rename: Readonly<Record<string, RenameRule<unknown>>>;
  readonly view: (stored: object, bucket: string) => object;
  readonly rows: (view: object) => Readonly<Record<string, string | null | false>>;
  readonly options: Readonly<Record<string, SettingOption<unknown, object, object>>>;
}

/** Checks the rules of a setting against its schemas. */
export function declareSetting<Shapes extends SettingShapes>(
  shapes: Shapes,
  rules: NoInfer<SettingRules<Shapes>>,
): Setting<Shapes> {
  // Callers pass only values that have passed these schemas.
  return { shapes, ...rules } as unknown as Setting<Shapes>;
}

type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends
  (all: infer All) => void ? { [Key in keyof All]: All[Key] }
  : never;

/** One kind of schema of all settings, as the entries of one object. */
export function mergeShapes<One extends Setting, Kind extends keyof SettingShapes>(
  settings: readonly One[],
  kind: Kind,
): Intersection<One["shapes"][Kind]> {
  return Object.assign({}, ...settings.map(({ shapes }) => shapes[kind]));
}
