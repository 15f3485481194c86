// CORS: the rules of a bucket as XML, and the headers that follow from them. Without rules, every
// origin may ask, since no cookie counts here.

import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import { type CorsRule, corsRuleFor } from "../../../shared/files/buckets/cors.ts";
import { childrenOf, type Element, element, text, textOf } from "../http/xml.ts";
import type { Operation } from "./operation.ts";
import { documentNamed, wholeIn } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { settingOperations } from "./setting_operations.ts";
import { headerOf, type WireRequest } from "./signature.ts";

const rulesMax = 100;
const methods = ["GET", "HEAD", "PUT", "POST", "DELETE"];
const anyOrigin: CorsRule = {
  origins: ["*"],
  methods,
  headers: ["*"],
  exposed: ["*"],
  maxAgeSeconds: 3_600,
};

/** The operations on the CORS rules of a bucket. */
export const corsOperations: readonly Operation[] = settingOperations({
  name: "BucketCors",
  query: "cors",
  field: "cors",
  right: "write",
  absent: "NoSuchCORSConfiguration",
  async read(request) {
    const root = await documentNamed(request, "CORSConfiguration");
    const rules = childrenOf(root, "CORSRule").map(corsRuleIn);
    if (rules.length > 0 && rules.length <= rulesMax) return rules;
    throw new S3Error("MalformedXML", `Cannot set CORS: expected 1 to ${rulesMax} rules`);
  },
  show: (rules) => xmlAnswer("CORSConfiguration", rules.map(ruleXml).join("")),
});

/** Reads one rule. @throws {S3Error} */
export function corsRuleIn(rule: Element): CorsRule {
  const all = (name: string) => childrenOf(rule, name).map((child) => child.text.trim());
  const read: CorsRule = {
    id: textOf(rule, "ID"),
    origins: all("AllowedOrigin"),
    methods: all("AllowedMethod"),
    headers: all("AllowedHeader"),
    exposed: all("ExposeHeader"),
    maxAgeSeconds: wholeIn(rule, "MaxAgeSeconds"),
  };
  if (read.origins.length === 0 || read.methods.length === 0) {
    throw new S3Error("MalformedXML", "Cannot set CORS: a rule needs an origin and a method");
  }
  const other = read.methods.find((method) => !methods.includes(method)) ??
    read.exposed.find((name) => !/^[\w*.-]+$/.test(name));
  if (other === undefined) return read;
  throw new S3Error(
    "InvalidRequest",
    `Cannot set CORS: ${other} is not a supported method or a valid header name`,
  );
}

function ruleXml(rule: CorsRule): string {
  return element(
    "CORSRule",
    text("ID", rule.id),
    ...rule.headers.map((one) => text("AllowedHeader", one)),
    ...rule.methods.map((one) => text("AllowedMethod", one)),
    ...rule.origins.map((one) => text("AllowedOrigin", one)),
    ...rule.exposed.map((one) => text("ExposeHeader", one)),
    text("MaxAgeSeconds", rule.maxAgeSeconds),
  );
}

/** The answer to a page that asks whether it may send a request. @throws {S3Error} */
export function preflight(request: WireRequest, settings: BucketSettings): Response {
  if (!headerOf(request, "origin") || !headerOf(request, "access-control-request-method")) {
    const needed = "Origin and Access-Control-Request-Method";
    throw new S3Error("InvalidRequest", `An OPTIONS request requires ${needed}`);
  }
  if (ruleFor(request, settings) !== undefined) return emptyAnswer(200);
  throw new S3Error("AccessForbidden", "No CORS rule of this bucket allows that request");
}

/** The CORS headers of any answer. */
export function corsHeaders(request: WireRequest, settings: BucketSettings): [string, string][] {
  const rule = ruleFor(request, settings);
  if (rule === undefined) return [["vary", "Origin"]];
  const isAny = rule.origins.includes("*");
  const ofRule = {
    "access-control-allow-origin": isAny ? "*" : headerOf(request, "origin"),
    "access-control-allow-credentials": isAny ? undefined : "true",
    "access-control-allow-methods": rule.methods.join(", "),
    "access-control-allow-headers": headerOf(request, "access-control-request-headers"),
    "access-control-expose-headers": rule.exposed.join(", "),
    "access-control-max-age": rule.maxAgeSeconds?.toString(),
  };
  return Object.entries({ vary: "Origin", ...ofRule })
    .flatMap(([name, value]): [string, string][] => value ? [[name, value]] : []);
}

function ruleFor(
  request: WireRequest,
  { cors = [anyOrigin] }: BucketSettings,
): CorsRule | undefined {
  const origin = headerOf(request, "origin");
  if (origin === undefined) return undefined;
  const method = headerOf(request, "access-control-request-method") ?? request.method;
  const headers = (headerOf(request, "access-control-request-headers") ?? "").split(",")
    .map((name) => name.trim()).filter((name) => name !== "");
  return corsRuleFor(cors, { origin, method, headers });
}
