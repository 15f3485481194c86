// Compares the links that follow a file with the model (model_links.ts).

import type { Scene } from "./checks.ts";
import { isLive, type Model, parentOf } from "./model.ts";
import { followedFiles, servedBy } from "./model_links.ts";
import type { Stage } from "./stage.ts";
import { queryOf, Violation } from "./step.ts";
import { Visitor, wordsOf } from "./visitor.ts";

/** Opens each link on every node. Call it before any listing, which would refresh the catalog. */
export async function checkFollowingLinks(stage: Stage, model: Model): Promise<void> {
  const links = model.credentials.filter((link) =>
    link.follows && !(link.follows.isUnknown && isLive(model, link))
  );
  const visits = links.flatMap((who) =>
    stage.pool.running.map(async ({ url }) => {
      const visitor = new Visitor(stage, { who, url });
      const headers = { range: "bytes=0-39" };
      const answer = await visitor.api("GET", stage.value(who.id), { headers });
      const wanted = servedBy(model, who)?.id;
      if (answer.status < 500 && wanted === (answer.ok ? answer.text.trim() : undefined)) return;
      const text = `${who.title} must serve ${wanted ?? "nothing"}, but got ${wordsOf(answer)}`;
      return new Violation(answer.ok ? "private" : "kept", text, visitor.lines);
    })
  );
  const violation = (await Promise.all(visits)).find(Boolean);
  if (violation !== undefined) throw violation;
}

/** The dashboard marks a changed file as shared exactly if a link follows it. */
export async function checkLinkMark({ admin: { admin }, model, names }: Scene): Promise<void> {
  const name = names.findLast((one) => model.files.get(one)?.present);
  const files = followedFiles(model);
  if (name === undefined || files.length === 0) return;
  const isFollowed = files.some((file) => file.name === name);
  const fileLinks = model.credentials.filter((link) => link.file && isLive(model, link));
  if (!isFollowed && fileLinks.length > files.length) return;
  const { text } = await admin.api("GET", `/ui/files${queryOf({ prefix: parentOf(name) })}`);
  const row = text.match(/<tr\b.*?<\/tr>/gs)?.find((row) => row.includes(`value="${name}"`));
  if (row !== undefined && /\b\d+ links?\b/.test(row) === isFollowed) return;
  const fault = `${name} must ${isFollowed ? "" : "not "}be marked as linked: ${row}`;
  throw new Violation("result", fault, admin.lines);
}
