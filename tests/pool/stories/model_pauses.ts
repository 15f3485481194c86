// The access that the deletion of a folder pauses. A step that pauses it also resumes or revokes
// it, so the model has no paused state between steps.
// Source: docs/folders.md

import {
  type Credential,
  endCredentials,
  inheritedBy,
  may,
  type Model,
  owns,
  parentOf,
  token,
  topOf,
} from "./model.ts";
import { credentialsOn } from "./model_folders.ts";
import { queryOf, Violation } from "./step.ts";
import { Visitor, wordsOf } from "./visitor.ts";

/** The file that survives the deletion which is being applied to a model. */
const survivors = new WeakMap<Model, string>();

/** Removes the access that `who` pauses by deleting a folder. @returns whether there was any */
export function removePaused(
  model: Model,
  { folder, who }: { readonly folder: string; readonly who: Credential },
): boolean {
  // Whoever has access only to a folder itself can only empty it.
  const isGone = (name = "") =>
    name.startsWith(folder) && !survivors.get(model)?.startsWith(name) &&
    (may(model, { ...who, folder: undefined }, "write", parentOf(name)) ||
      owns(model, who.user, name));
  const credentials = credentialsOn(model, folder)
    .filter((one) => one.id !== who.id && isGone(one.folder));
  const permissions = [...model.users, ...model.groups].flatMap(([holder, { grants }]) =>
    [...grants.keys()].filter((name) =>
      isGone(name) && !(name === `${holder}/` && model.users.has(holder)) &&
      !inheritedBy(model, holder).includes(name)
    ).map((name) => ({ grants, name }))
  );
  const bucket = model.buckets.get(topOf(folder)) ?? {};
  const open = (topOf(folder) + (bucket.publicPrefix ?? "")).replace(/[^/]*$/, "");
  const closesBucket = bucket.isPublic === true && isGone(open);
  endCredentials(model, (one) => credentials.includes(one));
  for (const { grants, name } of permissions) grants.delete(name);
  if (closesBucket) Object.assign(bucket, { isPublic: false, publicPrefix: undefined });
  return credentials.length + permissions.length > 0 || closesBucket;
}

/** Applies a deletion that a new file survives. Its folders remain, and keep their access. */
export function deleteAround(model: Model, survivor: string, apply: (model: Model) => void): void {
  survivors.set(model, survivor);
  apply(model);
  survivors.delete(model);
}

/** As the admin, resumes or revokes everything that is paused in a folder. */
export async function settlePaused(
  visitor: Visitor,
  { folder, choice }: { readonly folder: string; readonly choice: "resume" | "revoke" },
): Promise<void> {
  const admin = new Visitor(visitor.stage, { ...visitor, who: token });
  const { text } = await admin.api("GET", `/api/folders${queryOf({ name: folder })}`);
  const paused: { folder: string }[] = JSON.parse(text).paused ?? [];
  for (const name of new Set(paused.map((item) => item.folder))) {
    const answer = await admin.form("/ui/forms/files/paused", { folder: name, choice });
    if (!answer.ok) throw new Violation("result", `cannot ${choice} ${name}: ${wordsOf(answer)}`);
  }
}
