// A source's lifecycle rules apply to the whole bucket in the pool. If that bucket has files of its
// own, the rules would delete data that they were never written for.

import { compareAsListed } from "../../../shared/access/people/rights.ts";
import type { LifecycleRule } from "../../../shared/files/buckets/lifecycle.ts";
import { childrenOf, parseXml } from "../../api/http/xml.ts";
import { lifecycleRuleIn } from "../../api/s3/lifecycle.ts";
import { type BucketImport, ifThere } from "./bucket_import.ts";
import { keysOf } from "./bucket_lists.ts";

type Run = BucketImport & {
  readonly withVersions: boolean;
  /** The rules that the pool already has. */
  readonly rules: readonly LifecycleRule[];
};

/** The rules of a lifecycle document. @throws as lifecycleRuleIn() */
export function rulesIn(document = ""): LifecycleRule[] {
  return childrenOf(parseXml(document), "Rule").map(lifecycleRuleIn);
}

/** Why a lifecycle document needs `--force`; undefined if it does not. @throws as S3Store */
export async function expiryRefusal(run: Run, document: string): Promise<string | undefined> {
  if (run.command.args.flags.has("force")) return undefined;
  const present = run.rules.map(effectOf);
  const added = rulesIn(document).filter((rule) =>
    rule.isEnabled && (rule.days ?? rule.date ?? rule.noncurrentDays) !== undefined &&
    !present.includes(effectOf(rule))
  );
  // In a dry run, the pool may not have the bucket yet.
  const key = added.length === 0 ? undefined : await ifThere(findOwnKey(run, added));
  return key && "its rules could delete files that only the pool has, such as " +
      `${run.bucket}/${key}; confirm with --force`;
}

function effectOf({ id: _id, hasNoFilter: _hasNoFilter, ...rule }: LifecycleRule): string {
  return JSON.stringify(rule);
}

/** The first key in the pool that has a rule's prefix, and that the source lacks. */
async function findOwnKey(run: Run, rules: readonly LifecycleRule[]): Promise<string | undefined> {
  const { source, target, bucket, withVersions } = run;
  const inSource = eachKey(keysOf(source, { bucket, withVersions }));
  let other: string | undefined = "";
  for await (const key of eachKey(keysOf(target, { bucket, withVersions: true }))) {
    if (!rules.some(({ prefix = "" }) => key.startsWith(prefix))) continue;
    while (other !== undefined && compareAsListed(other, key) < 0) {
      other = (await inSource.next()).value;
    }
    if (other !== key) return key;
  }
  return undefined;
}

async function* eachKey(pages: ReturnType<typeof keysOf>): AsyncGenerator<string, undefined> {
  for await (const page of pages) yield* [...page.keys()].sort(compareAsListed);
}
