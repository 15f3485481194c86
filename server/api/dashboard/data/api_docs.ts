// /api/docs: the page that people read, made from the same description as /api/openapi.json.

import * as v from "valibot";
import { clusterOperations } from "../../../../shared/api/endpoints/cluster_endpoints.ts";
import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { ApiDocsPage, type DocsRow, type DocsView } from "../../../../web/pages/data/api_docs.tsx";
import { serve } from "../../app/serve.ts";
import { describe } from "../../rest/openapi.ts";
import type { App } from "../../app/routes.ts";
import { readWord, visitedOrigin } from "../../app/gateway_word.ts";
import { page, type Ui } from "../base/page_routes.ts";

/** The part of JSON Schema that the description uses. */
interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly description?: string;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

const schema = v.custom<Schema>((value) => typeof value === "object" && value !== null);
const content = v.optional(v.record(v.string(), v.object({ schema })), {});
const documentShape = v.object({
  paths: v.record(
    v.string(),
    v.record(
      v.string(),
      v.object({
        summary: v.string(),
        description: v.optional(v.string()),
        tags: v.tuple([v.string()]),
        parameters: v.array(
          v.object({
            name: v.string(),
            in: v.string(),
            description: v.optional(v.string()),
            schema,
          }),
        ),
        requestBody: v.optional(v.object({ content }), { content: {} }),
        responses: v.record(v.string(), v.object({ content })),
      }),
    ),
  ),
  components: v.object({ schemas: v.record(v.string(), schema) }),
});

/** The headings that come first. The other tags follow in alphabetical order. */
const firstHeadings = ["Files", "Folders", "Trash", "Links"];

/** Adds the page. */
export function routeDocs(app: App, ui: Ui): void {
  serve(app, pageApi.getApiReference, ({ request }) =>
    page(ui, request, (frame) => {
      const isCluster = readWord(request.headers, ui.services.config)?.cluster;
      const operations = [...app.operations, ...isCluster ? clusterOperations : []];
      const document = describe(operations, ui.services.config.version);
      const base = visitedOrigin(request, ui.services.config);
      return ApiDocsPage({ groups: docsOf(document), base, frame });
    }));
}

/** The description in words. @throws {v.ValiError} when it is none */
export function docsOf(document: unknown): DocsView {
  const { paths, components: { schemas } } = v.parse(documentShape, document);
  const groups = new Map<string, Shown[]>();
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      if (method === "head") continue;
      const { summary, tags: [heading], parameters, requestBody, responses } = operation;
      const rows = [
        ...parameters.map(({ in: place, name, description, schema }) => ({
          place,
          name,
          type: typeOf({ ...schema, ...description && { description } }),
        })),
        ...rowsOf("body", requestBody.content, schemas),
        ...answersOf(responses).flatMap(([status, types]) => rowsOf(status, types, schemas)),
      ];
      const paragraphs = operation.description?.split("\n\n") ?? [];
      const shown = { method: method.toUpperCase(), path, summary, paragraphs, rows };
      groups.set(heading, [...groups.get(heading) ?? [], shown]);
    }
  }
  const tags = [...groups.keys()].sort();
  return [...new Set([...firstHeadings, ...tags])]
    .map((name) => ({ name, operations: groups.get(name) ?? [] }))
    .filter(({ operations }) => operations.length > 0);
}

type Shown = DocsView[number]["operations"][number];
type Content = Readonly<Record<string, { readonly schema: Schema }>>;

/** Successful answers; statuses with the same content are one. */
function answersOf(
  responses: Readonly<Record<string, { readonly content: Content }>>,
): (readonly [statuses: string, content: Content])[] {
  const byContent = new Map<string, { readonly statuses: string[]; readonly content: Content }>();
  for (const [status, { content }] of Object.entries(responses)) {
    if (status === "default") continue;
    const same = JSON.stringify(content);
    const known = byContent.get(same) ?? { statuses: [], content };
    known.statuses.push(status);
    byContent.set(same, known);
  }
  return [...byContent.values()].map(({ statuses, content }) => [statuses.join(", "), content]);
}

type Schemas = Readonly<Record<string, Schema>>;

function rowsOf(
  place: string,
  types: Content,
  schemas: Schemas,
): DocsRow[] {
  return Object.entries(types).flatMap(([type, { schema }]) => {
    const fields = fieldsOf(resolved(schema, schemas), "");
    return fields.length === 0
      ? [{ place, name: "", type }]
      : fields.map((field) => ({ place, ...field }));
  });
}

function resolved(schema: Schema, schemas: Schemas): Schema {
  const name = schema.$ref?.split("/").at(-1);
  return name === undefined ? schema : schemas[name] ?? schema;
}

/** Fields with their path: `items[].size`. */
function fieldsOf(schema: Schema, before: string): Omit<DocsRow, "place">[] {
  const { properties, items, anyOf } = schema;
  if (items !== undefined && hasFields(items)) return fieldsOf(items, `${before}[]`);
  if (anyOf?.some(hasFields)) return anyOf.flatMap((one) => fieldsOf(one, before));
  if (properties === undefined) {
    return before === "" ? [] : [{ name: before, type: typeOf(schema) }];
  }
  return Object.entries(properties)
    .flatMap(([name, one]) => fieldsOf(one, before === "" ? name : `${before}.${name}`));
}

function hasFields({ properties, items, anyOf }: Schema): boolean {
  return properties !== undefined || (items !== undefined && hasFields(items)) ||
    anyOf?.some(hasFields) === true;
}

function typeOf(schema: Schema): string {
  const { type, items, anyOf, minimum, maximum, description } = schema;
  const values = schema.enum ?? (schema.const === undefined ? undefined : [schema.const]);
  const range = maximum === undefined ? "" : ` from ${minimum ?? 0} to ${maximum}`;
  const plain = anyOf?.map(typeOf).join(" or ") ?? values?.join(", ") ??
    (items === undefined ? `${type ?? "any"}${range}` : `list of ${typeOf(items)}`);
  return description === undefined ? plain : `${plain}: ${description}`;
}
