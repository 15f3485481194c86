// Steps with files of so many blocks that their copies are estimated, and that a rename leases as a
// whole. Source: docs/http.md, "Copy counts"

import { importLeaves } from "../tiny_leaves.ts";
import { type Credential, may, type Model } from "./model.ts";
import { putFile } from "./model_files.ts";
import { allOf, byQuota, filePath, newContent, pickActor, pickFile, pickTarget } from "./step.ts";
import { queryOf, type Step, Violation } from "./step.ts";
import { textOf, type Visitor } from "./visitor.ts";

const exactBlocksMax = 128;

const writeManyBlocks: Step = {
  name: "write many blocks, and estimate their copies",
  weight: 1,
  plan(model, dice) {
    const name = pickTarget(model, dice);
    const isToken = (who: Credential) => who.kind === "token";
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed: isToken, isFit: isToken });
    if (actor === undefined) return;
    const content = newContent(model, dice);
    const apply = (model: Model) => putFile(model, name, content);
    return {
      ...actor,
      says: `writes ${content.id} to ${name}, in leaves of three bytes`,
      names: [name],
      outcome: allOf(may(model, actor.who, "write", name), byQuota(model, apply)),
      async perform(visitor) {
        const from = await importLeaves(visitor.url, textOf(content).match(/.{1,3}/g));
        const answer = await visitor.api("PUT", filePath(name, { from, mtime: `${Date.now()}` }));
        if (answer.ok) await checkCounts(visitor, { model, name });
        return answer;
      },
      apply,
    };
  },
};

const countCopies: Step = {
  name: "count the copies of a file",
  weight: 1,
  plan(model, dice) {
    const [name] = pickFile(model, dice) ?? [];
    if (name === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "read", name);
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed, isFit: isAllowed });
    return actor && {
      ...actor,
      says: `counts the copies of ${name}`,
      names: [name],
      outcome: "done",
      perform: (visitor) => checkCounts(visitor, { model, name }).then(() => ({ ok: true })),
      apply: () => undefined,
    };
  },
};

export const estimateSteps = [writeManyBlocks, countCopies];

/** Exactly the estimates are marked, and no count includes a stopped node or denies the file. */
async function checkCounts(visitor: Visitor, { model, name }: { model: Model; name: string }) {
  const exact = await visitor.get(filePath(name, { view: "info" }));
  const quick = await visitor.get(filePath(name, { view: "info", copies: "estimate" }));
  const { items: [listed] } = await visitor.admin
    .get(`/api/files${queryOf({ prefix: name, limit: "1" })}`);
  // A file that a lifecycle rule has just expired has no copies to count.
  if (!exact || !quick || listed?.name !== name) return;
  const online = model.nodes - (model.stoppedNode === undefined ? 0 : 1);
  for (const [kind, { blocks, replicas }] of Object.entries({ exact, quick, listed })) {
    const isEstimate = kind !== "exact" && blocks > exactBlocksMax;
    const { least, estimated = false } = replicas;
    if (estimated === isEstimate && least >= 1 && least <= online) continue;
    const text = `the ${kind} count of ${name} is ${JSON.stringify({ blocks, ...replicas })}`;
    throw new Violation("result", text, visitor.lines);
  }
}
