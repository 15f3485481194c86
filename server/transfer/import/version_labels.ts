// The tags and the lock of a version in the old store. A store leaves them out of the headers of an
// object when the key may not read them. So they are asked for, and a refusal is reported. Both can
// change after a version was copied: a later run adds them, and never weakens a lock.

import { hasCode } from "../../../shared/base/errors.ts";
import type { ListedVersion } from "../../../shared/files/buckets/import_plan.ts";
import { type Tags, tagsText } from "../../../shared/files/buckets/tags.ts";
import { type Retention, type VersionLock } from "../../../shared/files/file_record.ts";
import { childrenOf, type Element, element, parseXml, text, textOf } from "../../api/http/xml.ts";
import { allUsers } from "../../api/s3/object_acls.ts";
import { bypassHeader, lockHeaderNames } from "../../api/s3/object_versions.ts";
import { tagSetIn, tagSetXml } from "../../api/s3/tag_sets.ts";
import { type BucketImport, ifThere, lose, needing } from "./bucket_import.ts";
import type { Listed } from "./bucket_lists.ts";
import type { BucketFacts } from "./import_settings.ts";
import type { Download, S3Ask } from "../s3/s3_store.ts";
import { statusOf } from "../s3/store_errors.ts";
import { retentionModes } from "../../../shared/files/version_values.ts";

const subjects = {
  "tagging": { what: "tags", right: "s3:GetObjectTagging" },
  "retention": { what: "retention", right: "s3:GetObjectRetention" },
  "legal-hold": { what: "legal holds", right: "s3:GetObjectLegalHold" },
} as const;

type Subject = keyof typeof subjects;

/** A shortened retention ends this long before the pool's limit, since clocks differ. */
const marginMs = 3_600_000;

/** The request for a version in the old store. */
export function placeOf(
  { bucket, withVersions }: BucketImport & BucketFacts,
  { key, versionId }: ListedVersion,
): S3Ask {
  return { bucket, key, query: { versionId: withVersions ? versionId : undefined } };
}

/** The tags and locks in one bucket. Methods throw as S3Store, but not for a missing right. */
export class VersionLabels {
  readonly #run: BucketImport & BucketFacts;
  #hasTags: Promise<boolean> | undefined;

  constructor(run: BucketImport & BucketFacts) {
    this.#run = run;
  }

  /** Those of a version whose object came with these headers. */
  async read(
    version: Listed,
    headers: Download["headers"],
  ): Promise<{ readonly tags: Tags; readonly lock: VersionLock }> {
    await (this.#hasTags ??= this.#probe(version));
    const isTagged = Number(headers["x-amz-tagging-count"]) > 0;
    const tags = isTagged ? tagsIn(await this.#ask(version, "tagging")) : [];
    return { tags, lock: await this.#lockOf(version, headers) };
  }

  /** Gives the copy of a version in the pool what it lacks. */
  async complete(version: Listed, { key, versionId }: ListedVersion): Promise<void> {
    const { target, bucket, isDry, rules, report } = this.#run;
    // Tags that are gone in the old store are looked for only where a rule would delete by them.
    const isByTags = rules.some(({ tags }) => tags !== undefined);
    const isAsked = await (this.#hasTags ??= this.#probe(version)) &&
      (version.mayHaveTags || isByTags);
    const tagging = isAsked ? await this.#ask(version, "tagging") : undefined;
    const tags = tagsIn(tagging);
    const { retention, legalHold } = await this.#lockOf(version, {});
    const at = (subject: Subject) => ({ bucket, key, query: { versionId, [subject]: "" } });
    const inPool = (subject: Subject) => ifThere(target.document(at(subject)));
    const put = (subject: Subject, body: string, headers: S3Ask["headers"] = {}) =>
      isDry || target.text({ ...at(subject), method: "PUT", body, headers });
    const isCompared = tagging !== undefined && (tags.length > 0 || isByTags);
    if (isCompared && tagsText(tags) !== tagsText(tagsIn(await inPool("tagging")))) {
      await put("tagging", element("Tagging", tagSetXml(tags)));
    }
    const isHeld = legalHold !== undefined && statusIn(await inPool("legal-hold")) === "ON";
    if (legalHold && !isHeld) await put("legal-hold", element("LegalHold", text("Status", "ON")));
    if (!legalHold && isHeld) {
      report.notes.add(
        `${bucket}/${key}: its legal hold was released in the source, but remains in the pool`,
      );
    }
    if (retention === undefined || retention.until <= Date.now() + 1_000) return;
    const stronger = strongerThan(retentionIn(await inPool("retention")), retention);
    if (stronger === undefined) return;
    const until = text("RetainUntilDate", new Date(stronger.until).toISOString());
    // Only with this header does governance become compliance.
    const bypass = { [bypassHeader]: "true" };
    await put("retention", element("Retention", text("Mode", stronger.mode), until), bypass);
  }

  /**
   * Asks the first object of a bucket for its ACL and tags, to report public objects and a missing
   * right. @returns false if the store has no tags at all
   */
  async #probe(version: Listed): Promise<boolean> {
    const { source, bucket, isMinio } = this.#run;
    const place = placeOf(this.#run, version);
    const ask = (name: string) => source.text({ ...place, query: { ...place.query, [name]: "" } });
    // A failure of this one object says nothing about the others, and its own copy reports it.
    const acl = isMinio ? "" : await ask("acl").catch(() => "");
    if (acl.includes(allUsers)) {
      lose(
        this.#run,
        `ACLs of objects in ${bucket}`,
        "in Skyring, only a bucket policy can make objects public",
      );
    }
    return await needing(subjects.tagging.right, ask("tagging")).then(() => true, (error) => {
      if (hasCode(error, "forbidden")) lose(this.#run, `tags of objects in ${bucket}`, error);
      return statusOf(error) !== 501;
    });
  }

  async #lockOf(version: Listed, headers: Download["headers"]): Promise<VersionLock> {
    const { bucket, hasLock, lockMsMax } = this.#run;
    if (!hasLock) return {};
    const [mode, date, hold] = lockHeaderNames.map((name) => headers[name]?.toString());
    const retention = retentionOf(mode, date) ?? retentionIn(await this.#ask(version, "retention"));
    const status = hold ?? statusIn(await this.#ask(version, "legal-hold"));
    const held = status ? { legalHold: status === "ON" } : {};
    if (retention === undefined) return held;
    if (retention.until <= Date.now() + lockMsMax) return { ...held, retention };
    const why = "it exceeds the pool's --lock-max: increase that limit and import again";
    lose(this.#run, `the full retention of objects in ${bucket}`, why);
    return { ...held, retention: { ...retention, until: Date.now() + lockMsMax - marginMs } };
  }

  async #ask(version: Listed, subject: Subject): Promise<Element | undefined> {
    const { what, right } = subjects[subject];
    const place = placeOf(this.#run, version);
    const asked = this.#run.source.text({ ...place, query: { ...place.query, [subject]: "" } });
    try {
      return parseXml(await ifThere(needing(right, asked)) ?? "");
    } catch (error) {
      if (!hasCode(error, "forbidden")) throw error;
      lose(this.#run, `${what} of objects in ${this.#run.bucket}`, error);
      return undefined;
    }
  }
}

/** The stricter mode and the later date of two retentions; undefined if `present` has both. */
function strongerThan(present: Retention | undefined, wanted: Retention): Retention | undefined {
  if (present === undefined || present.until <= Date.now()) return wanted;
  const mode = present.mode === "COMPLIANCE" ? present.mode : wanted.mode;
  const until = Math.max(present.until, wanted.until);
  return mode === present.mode && until === present.until ? undefined : { mode, until };
}

function tagsIn(tagging: Element | undefined): Tags {
  return tagging && childrenOf(tagging, "TagSet").length > 0 ? tagSetIn(tagging, Infinity) : [];
}

function statusIn(hold: Element | undefined): string | undefined {
  return hold && textOf(hold, "Status");
}

function retentionIn(root: Element | undefined): Retention | undefined {
  return root && retentionOf(textOf(root, "Mode"), textOf(root, "RetainUntilDate"));
}

function retentionOf(named: string | undefined, date = ""): Retention | undefined {
  const mode = retentionModes.find((one) => one === named?.toUpperCase());
  const until = Date.parse(date);
  return mode !== undefined && until > 0 ? { mode, until } : undefined;
}
