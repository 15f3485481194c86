// Requests every list and page: the GET routes of the app, the GET operations of S3, and PROPFIND.

import assert from "node:assert/strict";
import type { App } from "../../../server/api/app/routes.ts";
import { fixedOperations } from "../../../server/api/s3/fixed_settings.ts";
import { operations } from "../../../server/api/s3/operations.ts";
import {
  type Call,
  describe,
  file,
  fill,
  keptFile,
  type Office,
  type Role,
  type Variables,
} from "./office.ts";
import { type Exemptions, isExempt } from "./writer.ts";

const pagesMax = 50;

/** The routes that are not read, by the reason. */
const skipped: Exemptions = {
  "it never ends": /\/events$/,
  "it shows nothing that a request can store":
    /\/(static|package|ipns|docs|help|openapi\.json|offline|skyring-edge\.js|login)\b|\/sso\/test$/,
  "it is a built script": /^\/api\/client\//,
  "it shows one job or upload, and the office has none": /^\/api\/(jobs|parts|copy|undo)\/:/,
  "it is a part of a page that is read": /^\/ui\/part\/(?!find|times)/,
};

/** A route ignores the parameters that it does not have. */
const usualQuery = "prefix=anna/docs/&folder=anna/docs/&at=$now";

/** The targets of routes that need something else than the usual query. */
const targets: readonly (readonly [route: RegExp, ...suffixes: string[]])[] = [
  [/^\/(api\/(files|trash)|ui\/(files|trash|space))$/, "", "?prefix=anna/", "?prefix=anna/docs/"],
  [/^\/api\/files\/\*$/, "", "?view=info", "?view=versions"],
  [/\/file$/, `?name=${file}`],
  [/\/versions$/, `?name=${file}`, `?name=${keptFile}`],
  [/\/(edit|menu|location)$/, `?name=${file}`],
  [/\/(folders|sharing)$/, "?name=anna/docs/"],
  [/\/person$/, "?name=anna", "?name=carl"],
  [/^\/ui\/links$/, "", "?id=$link"],
  [/\/group$/, "?name=staff"],
  [/\/computer$/, "?name=$computer"],
  [/^\/ui\/buckets$/, "", "?name=anna", "?name=kept"],
  [/\/key$/, "?key=key"],
  [/\/set$/, "?id=set"],
  [/\/find$/, "?q=txt"],
];

/** The values of path parameters, by the path up to them. */
const parameters: readonly (readonly [RegExp, string])[] = [
  [/(?<=\/(files|preview)\/)\*/, file],
  [/(?<=\/kv\/)\*/, "key"],
  [/^\/s\/\*/, "$folderUrl"],
  [/(?<=\/users\/):name|:bucket/, "anna"],
  [/(?<=\/nodes\/):\w+/, "$node"],
  [/(?<=\/sets\/):id/, "set"],
  [/(?<=\/syncs\/):id/, "b"],
  [/:code.*/, "$invitation"],
  [/:index/, "0"],
  [/:cid|(?<=\/ipfs\/)\*/, "$cid"],
];

export type Read = readonly [Role, Call];

/** All reads, for an admin and for a member. */
export function readsOf(app: App, variables: Variables): Read[] {
  const routes = new Set(
    app.routes.filter(({ method }) => method === "GET").map(({ path }) => path),
  );
  const reads = [...routes].flatMap((route) => {
    const path = parameters.reduce((text, [part, value]) => text.replace(part, () => value), route);
    if (isExempt(route, skipped)) return [];
    assert.doesNotMatch(path, /[:*]/, "each path parameter needs a value");
    const [, ...suffixes] = targets.find(([one]) => one.test(route)) ?? [route, `?${usualQuery}`];
    const roles = rolesOf(/member|public/.test(app.access.get(`GET ${route}`) ?? ""));
    return suffixes.flatMap((suffix) => {
      const target = fill(path + suffix, variables);
      return roles.map((role): Read => [role, { method: "GET", target }]);
    });
  });
  const drive = ["", "anna/", "anna/docs/"].flatMap((path) =>
    rolesOf(true).map((role): Read => [role, propfind(path)])
  );
  const body = '<propfind xmlns="DAV:"><propname/></propfind>';
  const names: Read = ["member", { ...propfind("anna/docs/"), body }];
  return [...reads, ...s3Reads(), ...drive, names, ...readsOfName(keptFile)];
}

/** The reads of each file that the office did not begin with, and of its folder. */
export async function readsOfNewFiles(office: Office): Promise<Read[]> {
  const { items } = await office.require("admin", "GET /api/files");
  const names: string[] = items.map(({ name }: { name: string }) => name);
  return names.filter((name) => name !== file && name !== keptFile).flatMap(readsOfName);
}

function readsOfName(name: string): Read[] {
  const encoded = encodeURIComponent(name);
  const path = encoded.replaceAll("%2F", "/");
  const folder = path.replace(/[^/]*$/, "");
  const pages = [`/ui/file?name=${encoded}`, `/ui/files?prefix=${folder}`];
  const calls: Call[] = [
    ...[...pages, `/api/files/${path}`, `/dav/${path}`].map((target) => ({
      method: "GET",
      target,
    })),
    { method: "GET", target: `/${path}`, isS3: true },
    propfind(folder),
  ];
  return calls.map((call) => ["admin", call]);
}

function rolesOf(isForMembers: boolean): Role[] {
  return isForMembers ? ["admin", "member"] : ["admin"];
}

/** Lists are read in both buckets. Settings and objects are read where s3_writers.ts writes. */
function s3Reads(): Read[] {
  return operations.flatMap((operation) => {
    const { method, name, on, when = [], query = [] } = operation;
    const isFixed = fixedOperations.includes(operation);
    if (method !== "GET" || isFixed || when.includes("uploadId")) return [];
    const isList = name.startsWith("List");
    const places = {
      service: [""],
      bucket: isList ? ["anna", "kept"] : ["kept"],
      object: [keptFile],
    };
    const names = when.map((one) => one === "list-type" ? "list-type=2" : one);
    return places[on].flatMap((place) => {
      const asked = (
        role: Role,
        all: string[],
      ): Read => [role, { method, target: `/${place}?${all.join("&")}`, isS3: true }];
      const byFolder = query.includes("delimiter") ? ["delimiter=/", "prefix=docs/"] : [];
      return [asked("admin", names), ...isList ? [asked("member", [...names, ...byFolder])] : []];
    });
  });
}

function propfind(path: string): Call {
  return { method: "PROPFIND", target: `/dav/${path}`, headers: { depth: "1" } };
}

/** Sends the reads, and follows the cursors of lists. @returns those that were served, with text */
export async function readAll(office: Office, reads: readonly Read[]): Promise<Map<Read, string>> {
  const served = new Map<Read, string>();
  for (const read of reads) {
    const [role, first] = read;
    let call: Call | undefined = first;
    for (let page = 0; call !== undefined; page++) {
      assert.ok(page < pagesMax, `${describe(role, first)}: the list does not end`);
      const { status, headers, text } = await office.send(role, call);
      const reason = /Cannot[^<"]*/.exec(text) ?? "";
      assert.ok(status < 500, `${describe(role, call)}: ${status} ${reason}`);
      if (status < 300 && page === 0) served.set(read, text);
      const next = headers.get("content-type") === "application/json" && JSON.parse(text).next;
      const target = `${first.target}${first.target.includes("?") ? "&" : "?"}cursor=${next}`;
      call = typeof next === "string" ? { ...first, target } : undefined;
    }
  }
  return served;
}
