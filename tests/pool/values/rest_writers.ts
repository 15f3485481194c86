// The writers of the REST API. Every text and number in a route's path, query and body schema is a
// field, so a new route or field is covered without a change here, unless it needs an example.

import { Buffer } from "node:buffer";
import type { App } from "../../../server/api/app/routes.ts";
import type { Endpoint } from "../../../shared/api/endpoint.ts";
import { batchList } from "../../../shared/api/upload_batch.ts";
import { importedHeader, importedShape } from "../../../shared/api/version_answers.ts";
import type { Example } from "./boundaries.ts";
import { type Call, file, fill, keptFile, password, type Variables } from "./office.ts";
import { type Change, type Exemptions, isExempt, pathOf, type Writer } from "./writer.ts";

/** Fields are named `:parameter`, `*`, `?query` and `body.path`. */
type Examples = Readonly<Record<string, Example | boolean | null>>;

// deno-lint-ignore no-explicit-any -- valibot has no type for walking a schema
type Schema = any;

const exemptions: Exemptions = {
  "it stores no value from the request":
    /^POST \/api\/(files|links\/find|callers|backup\/blocks|device-logins\/poll|workers\/.*)$/,
  "it only checks a password": /^POST \/login$/,
  "it repairs a record, and the office has no unreadable one": /\/unreadable\/:id\/reset$/,
  "it only refers to something that exists":
    /^DELETE (?!\/api\/(files|folders)\b)|\/(attachments|trash|invitation|password-reset)\b/,
  "it stops the node, or replaces its credentials":
    /\/nodes\/:id\/(?!capacity)|\/api\/(token|revocation)\b/,
  "it needs a provider, a CA, a browser peer or a one-time code":
    /\/(sso|certificates|tab|second-factor)\b/,
  "it continues an upload, with the same fields as PUT /api/files": /\/parts\/.*:id/,
  "its body is encoded by a node or another program": /\/api\/(cars|backup\/records)$/,
  "form_writers.ts covers it": /^POST \/s\/\*$/,
};

/** Parameters that steer a request, and are not stored. */
const unstored = /^\?(limit|cursor|wait|from|formerly|like|id|job)$/;

const bucketPolicy = '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*",' +
  '"Action":"s3:GetObject","Resource":"arn:aws:s3:::kept/docs/"}]}';

/** Examples by the last part of a field's name. Other texts are "a", and other numbers 1. */
const usual: Examples = {
  "*": "anna/docs/b.txt",
  ":name": "anna",
  ":bucket": "kept",
  ":grant": "$grant",
  ":index": "1",
  "?mtime": "1000",
  "?mode": "100644",
  "?type": "text/plain",
  "?chunk-size": "262144",
  "?until": "$tomorrow",
  at: "$now",
  until: "$tomorrow",
  expires: "$tomorrow",
  name: "anna/docs/b.txt",
  names: file,
  from: file,
  to: "anna/docs/b.txt",
  folder: "anna/docs/",
  prefix: "anna/docs/",
  bucket: "kept",
  buckets: "kept",
  password,
  add: "carl",
  remove: "anna",
  policy: bucketPolicy,
  quota: 1e9,
};

/**
 * Fields that a route's requests always have. A route with several rows has several writers; those
 * after the first vary only the fields of their row. null leaves a field to another row.
 */
const examples: readonly (readonly [route: RegExp, Examples])[] = [
  [/\/capacity$/, { ":id": "$node", bytes: 1e10 }],
  [/^DELETE \/api\/files/, { "*": file }],
  [/^PATCH \/api\/files/, { "*": file, replicas: 1 }],
  [/^DELETE \/api\/folders/, { "?name": "anna/docs/", "?detach": "1" }],
  [/\/api\/(moves|copy)$/, {}],
  [/\/api\/(moves|copy)$/, { from: "anna/docs/", to: "anna/new/" }],
  [/\/api\/versions$/, { "?name": keptFile, "?id": "$version" }],
  [/\/api\/imports$/, { name: keptFile, versionId: "abc", writtenAt: "$now" }],
  [/\/api\/sets\//, { ":id": "other", "?count": "2", content: "0x", setCount: 2 }],
  [/\/api\/kv\/\*/, { "*": "other" }],
  [/^POST \/s\/parts/, { name: "b.txt", size: 1 }],
  [/^PUT \/s\/\*/, { "*": "$grant/b.txt" }],
  [/\/api\/shares$/, { name: file, names: null, bytesMax: null }],
  [/^POST \/api\/links$/, { names: file, name: null, bytesMax: null }],
  [/^POST \/api\/links$/, { kind: "upload", names: "anna/in/", bytesMax: 9 }],
  [/^PATCH \/api\/links/, { ":id": "$link" }],
  [/^POST \/api\/access$/, { id: null, secret: null }],
  [/^POST \/api\/access$/, { id: "chosen", secret: "long enough", expires: "$tomorrow" }],
  [/^POST \/api\/users$/, { name: "dora" }],
  [/\/api\/groups\//, { ":name": "staff" }],
  [/\/api\/rights$/, { user: "carl", group: null }],
  [/\/api\/rights$/, { group: "staff" }],
  [/\/api\/me\/password$/, { old: password }],
  [/\/api\/policies\/\*/, { "*": "anna/docs", replicas: 3 }],
  [/\/api\/policies$/, { replicas: 3 }],
  [/\/api\/address$/, { address: "https://files.test" }],
  [/\/api\/repair\/limit$/, { bytesPerSecond: 1e6 }],
  [/\/api\/settings\//, { ":name": "away", value: "9d" }],
  [/\/api\/records$/, {
    name: ".skyring/records/buckets/old",
    content: "",
    "keys.access": null,
    "keys.links": null,
  }],
  [/\/api\/records$/, {
    name: ".skyring/records/buckets/old",
    content: "",
    "keys.access": "AAAA",
    "keys.links": "AAAA",
  }],
  [/^POST \/api\/syncs$/, { id: "b" }],
];

/** JSON that a route does not declare, because it is not the whole body. */
const embedded: Record<string, { shape: Schema; wrap(json: string): Partial<Call> }> = {
  "POST /api/uploads": { shape: batchList, wrap: (json) => ({ body: `${json}\nx` }) },
  "PUT /api/imports": {
    shape: importedShape,
    wrap: (json) => ({
      headers: { [importedHeader]: Buffer.from(json).toString("base64url") },
      body: "x",
    }),
  },
};

export function restWriters(app: App, variables: Variables): Writer[] {
  const routes = app.operations.filter(({ at }) => !/^GET /.test(at) && !isExempt(at, exemptions));
  return routes.flatMap((route) => {
    const rows = examples.filter(([pattern]) => pattern.test(route.at)).map(([, row]) => row);
    return (rows.length > 0 ? rows : [{}]).map((row, index) => {
      const writer = restWriter(route, { row, variables });
      if (index === 0) return writer;
      const fields = new Map([...writer.fields].filter(([field]) => field in row));
      return { ...writer, name: `${route.at} (${Object.keys(row)})`, fields };
    });
  }).filter(({ fields }) => fields.size > 0);
}

function restWriter(
  route: Endpoint,
  { row, variables }: { readonly row: Examples; readonly variables: Variables },
): Writer {
  const [method = "", path = ""] = route.at.split(" ");
  const body: Schema = route.body ?? embedded[route.at]?.shape;
  const exampleOf = (field: string, schema?: Schema) => {
    const given = row[field] ?? usual[field.split(".").at(-1) ?? ""];
    const value = typeof given === "string" ? fill(given, variables) : given;
    return schema?.type === "number" ? Number(value ?? leastOf(schema)) : value ?? "a";
  };
  const query = Object.entries<Schema>(route.query ?? {})
    .map(([key, schema]) => [`?${key}`, schema.wrapped ?? schema]);
  const leaves = [...query.filter(([key]) => !unstored.test(key)), ...leavesOf(body)]
    .filter(([, { type }]) => type === "string" || type === "number");
  const parameters = [...path.matchAll(/\*|:\w+/g)].map(([field]) => [field]);
  const fields = new Map(
    [...parameters, ...leaves].filter(([field]) => row[field] !== null).map((
      [field, schema],
    ) => [field, exampleOf(field, schema)]),
  );
  const call = (change?: Change): Call | undefined => {
    const valueOf = (field: string, schema?: Schema) =>
      field === change?.field ? change.value : exampleOf(field, schema);
    if (change !== undefined && /^[*:?]/.test(change.field) && !change.value.isWellFormed()) return;
    const present = [
      ...Object.keys(row).filter((field) => row[field] !== null),
      change?.field ?? "",
    ];
    const search = new URLSearchParams(
      query.filter(([key]) => present.includes(key))
        .map(([key, schema]) => [key.slice(1), String(valueOf(key, schema))]),
    );
    const filled = path.replace(/\*|:\w+/g, (field) => pathOf(String(valueOf(field))) ?? "");
    const json = body && build(body, { path: "", present, valueOf });
    const content = embedded[route.at]?.wrap(JSON.stringify(json)) ??
      { body: json ?? (route.takes && "x") };
    return { method, target: `${filled}?${search}`, ...content };
  };
  return { name: route.at, role: route.access === "member" ? "member" : "admin", fields, call };
}

function leastOf(schema: Schema): number {
  const bounds = (schema.pipe ?? []).filter(({ type }: Schema) => type === "min_value");
  return Math.max(1, ...bounds.map(({ requirement }: Schema) => requirement));
}

/** A list counts as its one item, and a union as its first option. */
function innerOf(schema: Schema): Schema | undefined {
  return schema.wrapped ?? schema.item ?? (schema.type === "union" ? schema.options[0] : undefined);
}

function* leavesOf(schema: Schema, path = ""): Generator<[string, Schema]> {
  if (schema === undefined) return;
  if (innerOf(schema)) return yield* leavesOf(innerOf(schema), path);
  if (schema.entries === undefined) return yield [path, schema];
  for (const [key, entry] of Object.entries(schema.entries)) {
    yield* leavesOf(entry, path ? `${path}.${key}` : key);
  }
}

interface Building {
  readonly path: string;
  /** The optional fields to include. */
  readonly present: readonly string[];
  readonly valueOf: (field: string, schema: Schema) => Example | boolean;
}

function build(schema: Schema, building: Building): unknown {
  const { path, present, valueOf } = building;
  const inner = innerOf(schema);
  if (inner) return schema.item ? [build(inner, building)] : build(inner, building);
  if (schema.type === "string") return valueOf(path, schema);
  // A JavaScript number would be written in its own way, and 1e999 not at all.
  if (schema.type === "number") return JSON.rawJSON(String(valueOf(path, schema)));
  if (schema.type === "record") return {};
  if (schema.entries === undefined) {
    return present.includes(path) ? valueOf(path, schema) : schema.options?.[0] ?? false;
  }
  const entries = Object.entries<Schema>(schema.entries).flatMap(([key, entry]) => {
    const below = path ? `${path}.${key}` : key;
    const isWanted = present.some((field) => `${field}.`.startsWith(`${below}.`));
    const isOptional = /optional|nullish/.test(entry.type);
    return isWanted || !isOptional ? [[key, build(entry, { ...building, path: below })]] : [];
  });
  return Object.fromEntries(entries);
}
