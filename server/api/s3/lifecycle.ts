// The lifecycle rules of a bucket as XML. What a rule says and is not understood is refused: a
// filter that was ignored would delete too much.

import { createHash } from "node:crypto";
import { dayMs, type LifecycleRule } from "../../../shared/files/buckets/lifecycle.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { childrenOf, type Element, element, text, textOf } from "../http/xml.ts";
import type { Operation } from "./operation.ts";
import { documentNamed, wholeIn } from "./request_body.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { missing, S3Error } from "./s3_error.ts";
import { settingOperations } from "./setting_operations.ts";
import { tagsIn, tagsXml } from "./tag_sets.ts";

const rulesMax = 1_000;
const idCharactersMax = 255;
const tests = ["Prefix", "Tag", "ObjectSizeGreaterThan", "ObjectSizeLessThan"];
/** The children that each element may have. */
const known: Readonly<Record<string, readonly string[]>> = {
  Rule: [
    "ID",
    "Status",
    "Prefix",
    "Filter",
    "Expiration",
    "NoncurrentVersionExpiration",
    "AbortIncompleteMultipartUpload",
  ],
  Filter: [...tests, "And"],
  And: tests,
  Tag: ["Key", "Value"],
  Expiration: ["Days", "Date", "ExpiredObjectDeleteMarker"],
  NoncurrentVersionExpiration: ["NoncurrentDays", "NewerNoncurrentVersions"],
  AbortIncompleteMultipartUpload: ["DaysAfterInitiation"],
};

/** The operations on the lifecycle rules of a bucket. */
export const lifecycleOperations: readonly Operation[] = settingOperations({
  name: "BucketLifecycleConfiguration",
  query: "lifecycle",
  field: "lifecycle",
  right: "admin",
  absent: "NoSuchLifecycleConfiguration",
  headers: ["x-amz-transition-default-minimum-object-size"],
  getQuery: ["withUpdatedAt"], // mc asks for a header that it can do without.
  async read(request) {
    const root = await documentNamed(request, "LifecycleConfiguration");
    const rules = childrenOf(root, "Rule").map(lifecycleRuleIn);
    if (rules.length === 0 || rules.length > rulesMax) {
      throw malformed(`expected 1 to ${rulesMax} rules`);
    }
    if (new Set(rules.map(({ id }) => id)).size < rules.length) {
      throw invalid("two rules have the same ID");
    }
    return rules;
  },
  show: (rules) =>
    xmlAnswer("LifecycleConfiguration", rules.map(ruleXml).join(""), {
      // Terraform waits until it reads back the default that it has sent.
      "x-amz-transition-default-minimum-object-size": "all_storage_classes_128K",
    }),
});

/** Reads one rule. Its place gives it an id if it has none. @throws {S3Error} */
export function lifecycleRuleIn(rule: Element, index: number): LifecycleRule {
  const child = (name: string) => childrenOf(rule, name)[0];
  const [expiration, noncurrent] = [child("Expiration"), child("NoncurrentVersionExpiration")];
  dateIn(child("Transition"));
  checkKnown(rule);
  const status = textOf(rule, "Status");
  if (status !== "Enabled" && status !== "Disabled") {
    throw malformed("Status must be Enabled or Disabled");
  }
  const actions = {
    days: daysIn(expiration, "Days"),
    date: dateIn(expiration),
    dropsLoneMarkers: expiration && flagIn(expiration, "ExpiredObjectDeleteMarker"),
    noncurrentDays: daysIn(noncurrent, "NoncurrentDays"),
    // Clients write 0 for "not set". As a count, it would end all older versions at once.
    newerVersions: (noncurrent && wholeIn(noncurrent, "NewerNoncurrentVersions")) || undefined,
    uploadDays: daysIn(child("AbortIncompleteMultipartUpload"), "DaysAfterInitiation"),
  };
  if (Object.values(actions).every((one) => one === undefined)) {
    throw invalid("a rule has no action");
  }
  if (actions.days !== undefined && actions.date !== undefined) {
    throw malformed("a rule has both Days and Date");
  }
  const filter = filterIn(rule);
  const isByObject = [filter.tags, filter.bytesOver, filter.bytesUnder].some((one) =>
    one !== undefined
  );
  if (isByObject && (actions.uploadDays !== undefined || actions.dropsLoneMarkers)) {
    throw invalid("a rule for incomplete uploads or delete markers cannot filter by tag or size");
  }
  const id = textOf(rule, "ID") ||
    createHash("sha256").update(JSON.stringify([index, filter, actions])).digest("hex").slice(
      0,
      20,
    );
  if (id.length > idCharactersMax) throw invalid(`an ID has over ${idCharactersMax} characters`);
  return { id, isEnabled: status === "Enabled", ...filter, ...actions };
}

function checkKnown({ name, children }: Element): void {
  const seen = new Set<string>();
  for (const child of children) {
    if (!known[name]?.includes(child.name)) throw missing(`${child.name} in a lifecycle rule`);
    if (seen.has(child.name) && child.name !== "Tag") {
      throw malformed(`a rule has ${child.name} twice`);
    }
    seen.add(child.name);
    checkKnown(child);
  }
}

function filterIn(
  rule: Element,
): Pick<LifecycleRule, "prefix" | "hasNoFilter" | "tags" | "bytesOver" | "bytesUnder"> {
  const filters = childrenOf(rule, "Filter");
  const places = [rule, ...filters, ...filters.flatMap((filter) => childrenOf(filter, "And"))];
  const prefixes = places.flatMap((place) => childrenOf(place, "Prefix").map((one) => one.text));
  const [prefix = prefixes[0], second] = prefixes.filter((one) => one !== "");
  if (second !== undefined) throw malformed("a rule has two prefixes");
  const size = (name: string) =>
    places.map((one) => wholeIn(one, name)).find((one) => one !== undefined);
  const tags = places.flatMap(tagsIn);
  return {
    prefix,
    hasNoFilter: filters.length === 0 || undefined,
    tags: tags.length === 0 ? undefined : tags,
    bytesOver: size("ObjectSizeGreaterThan"),
    bytesUnder: size("ObjectSizeLessThan"),
  };
}

function daysIn(parent: Element | undefined, name: string): number | undefined {
  const days = parent && wholeIn(parent, name);
  if (days === 0 || (days ?? 0) > 1_000_000) throw invalid(`${name} must be 1 to 1000000`);
  return days;
}

function dateIn(parent: Element | undefined): number | undefined {
  const date = parent && textOf(parent, "Date");
  if (date === undefined) return undefined;
  const at = /^\d{4}-\d\d-\d\d(T.*(Z|[+-]\d\d:\d\d))?$/.test(date) ? Date.parse(date) : NaN;
  if (at % dayMs !== 0) throw invalid("a Date must be at midnight UTC, as in 2030-01-01T00:00:00Z");
  return at;
}

function flagIn(parent: Element, name: string): boolean | undefined {
  const flag = textOf(parent, name);
  return flag === undefined ? undefined : flag.toLowerCase() === "true";
}

function ruleXml(rule: LifecycleRule): string {
  const unlessEmpty = (name: string, ...inner: string[]) =>
    inner.join("") === "" ? "" : element(name, ...inner);
  const filter = [
    text("Prefix", rule.prefix),
    ...tagsXml(rule.tags ?? []),
    text("ObjectSizeGreaterThan", rule.bytesOver),
    text("ObjectSizeLessThan", rule.bytesUnder),
  ].filter((part) => part !== "");
  const inner = filter.length > 1 ? element("And", ...filter) : filter.join("");
  return element(
    "Rule",
    text("ID", rule.id),
    rule.hasNoFilter ? inner : element("Filter", inner),
    text("Status", rule.isEnabled ? "Enabled" : "Disabled"),
    unlessEmpty(
      "Expiration",
      text("Days", rule.days),
      text("Date", rule.date === undefined ? undefined : isoTime(rule.date)),
      text("ExpiredObjectDeleteMarker", rule.dropsLoneMarkers),
    ),
    unlessEmpty(
      "NoncurrentVersionExpiration",
      text("NoncurrentDays", rule.noncurrentDays),
      text("NewerNoncurrentVersions", rule.newerVersions),
    ),
    unlessEmpty("AbortIncompleteMultipartUpload", text("DaysAfterInitiation", rule.uploadDays)),
  );
}

function malformed(reason: string): S3Error {
  return new S3Error("MalformedXML", `Cannot use these lifecycle rules: ${reason}`);
}

function invalid(reason: string): S3Error {
  return new S3Error("InvalidArgument", `Cannot use these lifecycle rules: ${reason}`);
}
