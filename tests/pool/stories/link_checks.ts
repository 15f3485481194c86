// Compares the links that follow a file with the model (model_links.ts).

import type { Scene } from "./checks.ts";
import { fileAt } from "./identity_checks.ts";
import { type Credential, isLive, type Model, parentOf } from "./model.ts";
import { allowedResponses, followedFiles } from "./model_links.ts";
import type { Stage } from "./stage.ts";
import { queryOf, Violation } from "./step.ts";
import { contentsIn } from "./survey.ts";
import { Visitor, wordsOf } from "./visitor.ts";

/** The ID of the content that a link has served, if any, and the commands that show it. */
interface Served {
  readonly link: Credential;
  readonly content: string | undefined;
  readonly lines: readonly string[];
}

/** Opens each link on every node. Call it before any listing, which would refresh the catalog. */
export async function checkFollowingLinks(stage: Stage, model: Model): Promise<Served[]> {
  const visits = model.credentials.filter(({ follows }) => follows).flatMap((link) =>
    stage.pool.running.map(async ({ url }) => {
      const visitor = new Visitor(stage, { who: link, url });
      const headers = { range: "bytes=0-39" };
      const answer = await visitor.api("GET", stage.value(link.id), { headers });
      return { link, answer, lines: visitor.lines };
    })
  );
  return (await Promise.all(visits)).map(({ link, answer, lines }) => {
    const allowed = allowedResponses(model, link);
    const content = answer.ok ? answer.text.trim() : undefined;
    if (link.follows?.candidates && isLive(model, link)) {
      stage.judgments.count("private: an unpredicted link serves no other file");
    } else if (allowed[0]) stage.judgments.count("kept: a link serves its file");
    else stage.judgments.count("private: a link without a file serves nothing");
    if (answer.status < 500 && allowed.includes(content)) return { link, content, lines };
    const wanted = [...new Set(allowed)].map((id) => id ?? "nothing").join(" or ");
    const text = `${link.title} must serve ${wanted}, but got ${wordsOf(answer)}`;
    throw new Violation(answer.ok ? "private" : "kept", text, lines);
  });
}

/**
 * A link serves only the file that has the ID for which it was made. This tells the file from its
 * copies, which the model's candidates include. Adds new links to `fileIds`.
 */
export async function checkLinkIds(
  { admin, survey: { files } }: Scene,
  { served, fileIds }: { served: readonly Served[]; fileIds: Map<string, string> },
): Promise<void> {
  for (const { link, content, lines } of served) {
    const fileId = fileIds.get(link.id) ?? fileAt(files, link.follows?.name ?? "")?.id;
    if (fileId !== undefined) fileIds.set(link.id, fileId);
    if (content === undefined) continue;
    admin.stage.judgments.count("identity: a link serves the file with its ID");
    const [wanted = "nothing"] = await contentsIn(admin, files.filter(({ id }) => id === fileId));
    if (content === wanted) continue;
    const text = `${link.title} serves ${content}, but its file ${fileId} has ${wanted}`;
    throw new Violation("identity", text, lines);
  }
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
  admin.stage.judgments.count("result: a linked file is marked");
  if (row !== undefined && /\b\d+ links?\b/.test(row) === isFollowed) return;
  const fault = `${name} must ${isFollowed ? "" : "not "}be marked as linked: ${row}`;
  throw new Violation("result", fault, admin.lines);
}
