// Steps that bring in a camera roll or an archive: a second upload of the same names, and files
// whose dates must survive. Source: docs/dashboard.md, "Files"; docs/s3.md, "Modification times"

import { connect } from "../../../web/client/connection.ts";
import { StoredFiles } from "../../../web/dashboard/uploads/stored_files.ts";
import { type Content, type Credential, may, type Model } from "./model.ts";
import { putFile } from "./model_files.ts";
import {
  allOf,
  byQuota,
  filePath,
  newContent,
  pickActor,
  pickFile,
  pickFolder,
  reachesByS3,
  type Step,
  Violation,
} from "./step.ts";
import { textOf, type Visitor } from "./visitor.ts";

const firstDate = Date.UTC(2004, 6, 8, 12, 0, 0, 123);

const uploadAgain: Step = {
  name: "select a stored file for upload",
  weight: 1.5,
  plan(model, dice) {
    const [name, content] = pickFile(model, dice) ?? [];
    if (name === undefined || content === undefined || model.stoppedNode !== undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "read", name);
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed, tryShare: 0.4 });
    return actor && {
      ...actor,
      says: `selects the content of ${name} for upload`,
      names: [name],
      outcome: allOf(isAllowed(actor.who)),
      refusals: { "an upload is not compared with an unreadable file": true },
      async perform(visitor) {
        const found = await compare(visitor, { name, content });
        if (!isAllowed(actor.who)) {
          visitor.stage.judgments.count("private: an upload is compared only with readable files");
          return { ok: found !== "absent" && found !== "unknown" };
        }
        expectComparison(visitor, { found, expected: `identical to ${name}` });
        return { ok: true };
      },
      apply: () => undefined,
    };
  },
};

const keepBoth: Step = {
  name: "upload another file under a taken name, and keep both",
  weight: 1.5,
  plan(model, dice) {
    const [name, stored] = pickFile(model, dice) ?? [];
    if (name === undefined || stored === undefined || model.stoppedNode !== undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed, isFit: isAllowed });
    // With equal sizes, only the hashes distinguish the two files.
    const content = { ...newContent(model, dice), size: stored.size };
    const copy = firstFreeCopy(model, name);
    const apply = (model: Model) => putFile(model, copy, content);
    return actor && {
      ...actor,
      says: `uploads ${content.id} as ${name}, and keeps both`,
      names: [name, copy],
      outcome: byQuota(model, apply),
      async perform(visitor) {
        const found = await compare(visitor, { name, content });
        expectComparison(visitor, { found, expected: `different from ${name}` });
        const claimed = await storedFilesOf(visitor).claimNumbered(name) ?? "";
        const headers = { "if-none-match": "*" };
        const answer = await visitor.api("PUT", filePath(claimed), { body: content, headers });
        if (!answer.ok) return answer;
        const again = await compare(visitor, { name, content });
        expectComparison(visitor, { found: again, expected: `identical to ${copy}` });
        return answer;
      },
      apply,
    };
  },
};

const writeDated: Step = {
  name: "write a file with an old date",
  weight: 2,
  plan(model, dice) {
    const name = `${pickFolder(model, dice)}scan.pdf`;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const ways = ["api", reachesByS3(model, name) && "s3"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed, isFit: isAllowed });
    const mtime = firstDate + model.step * 1_000;
    const body = { ...newContent(model, dice), mtime };
    const apply = (model: Model) => putFile(model, name, body);
    return actor && {
      ...actor,
      says: `writes ${body.id} to ${name}, dated ${new Date(mtime).toISOString()}`,
      names: [name],
      outcome: byQuota(model, apply),
      situations: {
        "a date is stored over S3": actor.way === "s3",
        "a date is stored in a bucket without S3": actor.way !== "s3" && reachesByS3(model, name),
      },
      perform: (visitor) =>
        actor.way === "s3"
          ? visitor.s3("PUT", name, { body, headers: { "x-amz-meta-mtime": `${mtime / 1_000}` } })
          : visitor.api("PUT", filePath(name, { mtime: `${mtime}` }), { body }),
      apply,
    };
  },
};

export const photoSteps = [uploadAgain, keepBoth, writeDated];

/** The dashboard's comparison. It authenticates with a key here, since a test has no cookie jar. */
function storedFilesOf({ url, stage, who }: Visitor): StoredFiles {
  const token = stage.value(who.id) || undefined;
  return new StoredFiles(connect([url], { token, patienceMs: 30_000 }));
}

async function compare(
  visitor: Visitor,
  { name, content }: { name: string; content: Content },
): Promise<string> {
  visitor.lines.push(`# In the dashboard, select ${visitor.file(content)} for upload as ${name}`);
  const { signal } = new AbortController();
  const found = await storedFilesOf(visitor).compare(new Blob([textOf(content)]), { name, signal });
  if (!("stored" in found)) return found.kind;
  return `${found.kind} ${found.kind === "different" ? "from" : "to"} ${found.stored.name}`;
}

function expectComparison({ stage }: Visitor, { found, expected }): void {
  stage.judgments.count("result: an upload is skipped only if it is identical");
  if (found === expected) return;
  throw new Violation("result", `the selected file is ${expected}, but the result is ${found}`);
}

function firstFreeCopy({ files }: Model, name: string): string {
  for (let number = 2;; number++) {
    const copy = name.replace(/(\.[^./]+)?$/, ` (${number})$1`);
    if (!files.get(copy)?.present) return copy;
  }
}
