// Declares each setting of a bucket once: its stored fields, what a rename does with them, its
// fields in the API, its flag and its form field. setting_declaration.ts describes the parts. The
// order here is that of the help, the form and the output of `skyring bucket`.

import * as v from "valibot";
import { tombstoneAgeMs } from "../../base/limits.ts";
import { count } from "../../base/number_shapes.ts";
import { counted } from "../../base/words.ts";
import { formatSize } from "../../base/units.ts";
import { corsRuleShape } from "./cors.ts";
import { dayMs, lifecycleRuleShape, ownRuleIn, withOwnRule } from "./lifecycle.ts";
import { levelOf, policyOf, publicLevels } from "./policy.ts";
import { accessFields, grantsOf, publicWords } from "./public_access.ts";
import { newQuota, readQuota } from "./quota_values.ts";
import { declareSetting } from "./setting_declaration.ts";
import {
  daysField,
  daysMax,
  exactSize,
  readChoice,
  readDays,
  readLock,
  readSwitch,
} from "./setting_inputs.ts";
import { tagsShape } from "./tags.ts";
import {
  type DefaultRetention,
  defaultRetentionShape,
  lengthOf,
  versioningFields,
} from "./versioning.ts";
import { spellDuration } from "../../base/duration_words.ts";

/** No bucket can keep deleted files for longer, because their records expire. */
const trashDaysMax = tombstoneAgeMs / dayMs;

const days = v.pipe(count, v.maxValue(daysMax));
const expiryDays = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(daysMax));
const website = v.object({
  index: v.pipe(v.string(), v.regex(/^[^/]+$/)),
  error: v.optional(v.string()),
});
const { versioning, lock, quota } = versioningFields;

/** All settings of a bucket. */
export const settingTable = [
  declareSetting({
    stored: accessFields,
    shown: {
      public: v.pipe(
        v.picklist([...publicLevels, "custom"]),
        v.description("What anonymous users may do"),
      ),
      policy: v.nullable(v.string()),
    },
    accepted: { public: v.optional(v.picklist(publicLevels)), policy: v.optional(v.string()) },
  }, {
    rename: {
      policy: { id: "public" },
      acl: { id: "public" },
      blocked: { id: "blocked", describe: () => "settings that block public access" },
      pausedPublic: null,
      ownership: null,
      accessChangedAt: null,
    },
    view: (stored, bucket) => ({
      public: levelOf(grantsOf(stored, bucket), bucket),
      policy: stored.policy ?? null,
    }),
    rows: (view) => ({ access: publicWords[view.public] }),
    options: {
      public: {
        store: (level, { bucket }) => ({ policy: policyOf(level, bucket), acl: undefined }),
        flag: {
          usage: "--public LEVEL",
          help: "anonymous access: none, download, list, upload or public",
          read: (text) => readChoice(text, publicLevels),
        },
        form: {
          fields: [{
            name: "public",
            label: "Anonymous access",
            kind: "choice",
            show: (view) => view.public === "custom" ? "" : view.public,
            choices: (view) => [
              ...view.public === "custom"
                ? [["", `${publicWords.custom}, as set over S3`] as const]
                : [],
              ...publicLevels.map((level) => [level, publicWords[level]] as const),
            ],
          }],
          read: (text) => text === "" ? { value: undefined } : readChoice(text, publicLevels),
        },
      },
      policy: {
        store: (policy) => ({ policy }),
        flag: {
          usage: "--policy FILE",
          help: "sets an S3 bucket policy for anonymous access",
          read(path, readFile) {
            const value = readFile(path);
            return value === undefined ? { advice: "no such file" } : { value };
          },
        },
        form: null,
      },
    },
  }),

  declareSetting({
    stored: { versioning, lock },
    shown: { versioning: v.nullable(versioning.wrapped), lock: v.nullable(lock.wrapped) },
    accepted: {
      versioning,
      lock: v.optional(
        v.strictObject({ retention: v.optional(v.strictObject(defaultRetentionShape.entries)) }),
      ),
    },
  }, {
    rename: {
      versioning: { id: "versioning", describe: (state) => `versioning is ${stateText(state)}` },
      lock: {
        id: "lock",
        describe: ({ retention }) =>
          `object lock is on${retention ? `, ${retentionText(retention)}` : ""}`,
      },
    },
    view: ({ versioning = null, lock = null }) => ({ versioning, lock }),
    rows: ({ versioning, lock }) => ({
      versioning: versioning && stateText(versioning),
      lock: lock && (lock.retention ? retentionText(lock.retention) : "on"),
    }),
    options: {
      versioning: {
        store: (versioning) => ({ versioning }),
        flag: {
          usage: "--versioning on|off",
          help: "keeps every version of each file; off keeps the existing versions",
          read: (text) => readSwitch(text, { on: "Enabled", off: "Suspended" }),
        },
        form: {
          fields: [{
            name: "versioning",
            label: "Versioning",
            kind: "choice",
            show: (view) => view.lock === null ? view.versioning ?? "" : undefined,
            choices: (view) => [
              [view.versioning === null ? "" : "Suspended", "off"],
              ["Enabled", "keep every version"],
            ],
          }],
          read: (text) =>
            text === "" ? { value: undefined } : readChoice(text, versioning.wrapped.options),
        },
      },
      lock: {
        store: (lock) => ({ lock }),
        flag: {
          usage: "--lock MODE:DAYS",
          help: "locks each new version; MODE is governance or compliance",
          read: readLock,
        },
        form: null, // It cannot be undone, so it has a section of its own.
      },
    },
  }),

  declareSetting({
    stored: { quota },
    shown: { quota: v.nullable(v.pipe(count, v.description("Bytes"))) },
    accepted: { quota: v.nullish(newQuota) },
  }, {
    rename: { quota: { id: "quota", describe: (bytes) => `quota of ${formatSize(bytes)}` } },
    view: ({ quota = null }) => ({ quota }),
    rows: ({ quota }) => ({ quota: quota !== null && formatSize(quota) }),
    options: {
      quota: {
        store: (bytes) => ({ quota: bytes ?? undefined }),
        flag: {
          usage: "--quota SIZE",
          help: "size limit; earlier versions and trash may use as much again, then are purged",
          read: readQuota,
        },
        form: {
          fields: [{
            name: "quota",
            label: "Quota, such as 50 GB",
            kind: "size",
            show: ({ quota }) => quota === null ? "" : exactSize(quota),
          }],
          read: (text) => readQuota(text || "none"),
        },
        isForAnyFolder: true,
      },
    },
  }),

  // The API changes only its own rule, for the whole bucket, and keeps those of S3 clients.
  declareSetting({
    stored: { lifecycle: v.optional(v.array(lifecycleRuleShape)) },
    shown: {
      expireDays: v.nullable(count),
      expireVersionDays: v.nullable(count),
      otherRules: v.pipe(count, v.description("Lifecycle rules that were set over S3")),
    },
    accepted: { expireDays: v.nullish(expiryDays), expireVersionDays: v.nullish(expiryDays) },
  }, {
    rename: { lifecycle: { id: "expiry" } },
    view({ lifecycle = [] }) {
      const rule = ownRuleIn(lifecycle);
      return {
        expireDays: rule?.days ?? null,
        expireVersionDays: rule?.noncurrentDays ?? null,
        otherRules: lifecycle.filter((one) => one !== rule).length,
      };
    },
    rows: ({ expireDays, expireVersionDays, otherRules }) => ({
      "files expire": expireDays !== null && `after ${daysText(expireDays)}`,
      "old versions expire": expireVersionDays !== null && `after ${daysText(expireVersionDays)}`,
      "lifecycle": otherRules > 0 && counted(otherRules, "rule"),
    }),
    options: {
      expireDays: {
        store: (days, { stored }) => ({
          lifecycle: withOwnRule(stored.lifecycle ?? [], { days: days ?? undefined }),
        }),
        flag: { usage: "--expire DAYS", help: "deletes files at this age", read: readDays },
        form: daysField("expireDays", { label: "Delete files after (days)" }),
      },
      expireVersionDays: {
        store: (days, { stored }) => ({
          lifecycle: withOwnRule(stored.lifecycle ?? [], { noncurrentDays: days ?? undefined }),
        }),
        flag: {
          usage: "--expire-versions DAYS",
          help: "deletes kept versions this long after they were replaced",
          read: readDays,
        },
        form: daysField("expireVersionDays", { label: "Delete old versions after (days)" }),
      },
    },
  }),

  declareSetting({
    /** The trash keeps files of this bucket for so many days at most. */
    stored: { trashDays: v.optional(v.number()) },
    shown: {
      trashDays: v.nullable(count),
      retentionMs: v.optional(
        v.pipe(v.number(), v.description("The pool's retention, which `trashDays` cannot extend")),
      ),
    },
    accepted: { trashDays: v.nullish(days) },
  }, {
    rename: {
      trashDays: { id: "trash", describe: (days) => `the trash keeps files for ${daysText(days)}` },
    },
    view: ({ trashDays = null }) => ({ trashDays }),
    rows: ({ trashDays, retentionMs }) => ({
      trash: trashDays !== null && trashText(trashDays, retentionMs),
    }),
    options: {
      trashDays: {
        store: (days) => ({ trashDays: days ?? undefined }),
        flag: {
          usage: "--trash DAYS",
          help: "shortens the retention of deleted files and earlier versions",
          read: readDays,
        },
        form: daysField("trashDays", {
          label: "Days in the trash (at most)",
          min: 0,
        }),
      },
    },
  }),

  declareSetting({
    /** True if a mass change raises no hold in this top folder. */
    stored: { isNeverHeld: v.optional(v.boolean()) },
    shown: {
      hold: v.optional(
        v.pipe(v.literal(false), v.description("Mass changes do not trigger a hold")),
      ),
    },
    accepted: { hold: v.optional(v.boolean()) },
  }, {
    rename: {
      isNeverHeld: {
        id: "hold",
        describe: (isNeverHeld) => isNeverHeld && "mass changes do not trigger a hold",
      },
    },
    view: ({ isNeverHeld }) => isNeverHeld ? { hold: false } : {},
    rows: ({ hold }) => ({ hold: hold === false && "off" }),
    options: {
      hold: {
        store: (isOn) => ({ isNeverHeld: isOn ? undefined : true }),
        flag: {
          usage: "--hold on|off",
          help: "protects earlier versions after a mass change (default on)",
          read: (text) => readSwitch(text, { on: true, off: false }),
        },
        form: {
          fields: [{
            name: "hold",
            label: "Hold after a mass change",
            kind: "choice",
            show: ({ hold }) => hold === false ? "off" : "on",
            choices: () => [["on", "protect earlier versions"], ["off", "off"]],
          }],
          read: (text) => readSwitch(text, { on: true, off: false }),
        },
        isForAnyFolder: true,
      },
    },
  }),

  // Only S3 clients set these.
  declareSetting({
    stored: { cors: v.optional(v.array(corsRuleShape)), tags: v.optional(tagsShape) },
    shown: { corsRules: count },
    accepted: {},
  }, {
    rename: {
      cors: { id: "cors", describe: ({ length }) => counted(length, "CORS rule") },
      tags: { id: "tags", describe: ({ length }) => counted(length, "bucket tag") },
    },
    view: ({ cors = [] }) => ({ corsRules: cors.length }),
    rows: ({ corsRules }) => ({ CORS: corsRules > 0 && counted(corsRules, "rule") }),
    options: {},
  }),

  declareSetting({
    stored: { website: v.optional(v.object({ index: v.string(), error: v.optional(v.string()) })) },
    shown: { website: v.nullable(website) },
    accepted: { website: v.nullish(v.strictObject(website.entries)) },
  }, {
    rename: {
      website: { id: "website", describe: ({ index }) => `website with index page ${index}` },
    },
    view: ({ website = null }) => ({ website }),
    rows: ({ website, public: level }) => ({
      website: website && website.index + (level === "none" ? " (not served: private)" : ""),
    }),
    options: {
      website: {
        store: (pages) => ({ website: pages ?? undefined }),
        flag: {
          usage: "--website INDEX,ERROR",
          help: "serves public files as a website, with these index and error pages",
          read(text) {
            const [index = "", error] = text.split(",");
            return { value: text === "none" ? null : { index, error } };
          },
        },
        form: {
          fields: [{
            name: "index",
            label: "Website: index page",
            kind: "text",
            show: ({ website }) => website?.index ?? "",
          }, {
            name: "error",
            label: "Website: error page",
            kind: "text",
            show: ({ website }) => website?.error ?? "",
          }],
          read(index, error) {
            if (index.includes("/")) return { advice: "enter a file name without a folder" };
            if (index !== "") return { value: { index, error: error || undefined } };
            return error === ""
              ? { value: null }
              : { advice: "a website needs an index page. Enter one, or clear the error page" };
          },
        },
      },
    },
  }),

  declareSetting(
    {
      /** In ms since the epoch. */
      stored: { createdAt: v.optional(v.number()) },
      shown: {},
      accepted: {},
    },
    { rename: { createdAt: null }, view: () => ({}), rows: () => ({}), options: {} },
  ),
] as const;

function daysText(days: number): string {
  return counted(days, "day");
}

function stateText(versioning: "Enabled" | "Suspended"): string {
  return versioning === "Enabled" ? "on" : "suspended";
}

function retentionText(retention: DefaultRetention): string {
  return `${retention.mode.toLowerCase()} for ${daysText(lengthOf(retention) / dayMs)}`;
}

function trashText(days: number, retentionMs = Infinity): string {
  if (days * dayMs > retentionMs) {
    return `${spellDuration(retentionMs)} (the pool's retention is shorter than the bucket's ` +
      `${daysText(days)})`;
  }
  const limit = days > trashDaysMax ? ` (deleted files stay at most ${trashDaysMax} days)` : "";
  return daysText(days) + limit;
}
