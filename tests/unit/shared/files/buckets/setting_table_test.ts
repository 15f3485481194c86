// The table of a bucket's settings. `deno check` verifies the expected type errors.

import assert from "node:assert/strict";
import * as v from "valibot";
import { settingOptions } from "../../../../../shared/files/buckets/bucket_settings.ts";
import { declareSetting } from "../../../../../shared/files/buckets/setting_declaration.ts";
import { readDays } from "../../../../../shared/files/buckets/setting_inputs.ts";
import { settingTable } from "../../../../../shared/files/buckets/setting_table.ts";

Deno.test("no two settings have a field, flag or form field of the same name", () => {
  const lists = [
    ...(["stored", "shown", "accepted"] as const).map((kind) =>
      settingTable.flatMap(({ shapes }) => Object.keys(shapes[kind]))
    ),
    settingOptions.map(({ flag }) => flag.usage.split(" ")[0]),
    settingOptions.flatMap(({ form }) => form?.fields.map(({ name }) => name) ?? []),
  ];
  for (const names of lists) assert.deepEqual(names, [...new Set(names)]);
});

Deno.test("declareSetting() does not compile without each of its parts", () => {
  const days = v.nullish(v.number());
  const shapes = { stored: { days }, shown: { days: v.number() }, accepted: { days } };
  const store = (days: number | null) => ({ days });
  const flag = { usage: "--days DAYS", help: "", read: readDays } as const;
  const rules = {
    rename: { days: null },
    view: () => ({ days: 1 }),
    rows: () => ({}),
    options: { days: { store, flag, form: null } },
  };
  assert.equal(declareSetting(shapes, rules).shapes, shapes);
  // @ts-expect-error: no rename rule
  declareSetting(shapes, { ...rules, rename: {} });
  // @ts-expect-error: a rename rule without a description
  declareSetting(shapes, { ...rules, rename: { days: { id: "days" } } });
  // @ts-expect-error: no value for responses
  declareSetting(shapes, { ...rules, view: () => ({}) });
  // @ts-expect-error: no option
  declareSetting(shapes, { ...rules, options: {} });
  // @ts-expect-error: nothing is stored
  declareSetting(shapes, { ...rules, options: { days: { flag, form: null } } });
  // @ts-expect-error: no flag
  declareSetting(shapes, { ...rules, options: { days: { store, form: null } } });
  // @ts-expect-error: no form field
  declareSetting(shapes, { ...rules, options: { days: { store, flag } } });
});
