// The links and permissions that a deletion in the dashboard pauses. A step that pauses them also
// resumes or revokes them, so the model has no paused state between steps.
// Source: docs/folders.md

import { type Credential, endCredentials, inheritedBy, may, type Model } from "./model.ts";
import { allGrants, parentOf, token } from "./model.ts";
import { credentialsOn } from "./model_folders.ts";
import { queryOf, Violation } from "./step.ts";
import { Visitor, wordsOf } from "./visitor.ts";

/** Removes the access that `who` pauses by deleting a folder. @returns whether there was any */
export function removePaused(
  model: Model,
  { folder, who }: { readonly folder: string; readonly who: Credential },
): boolean {
  const isPaused = (name = "") =>
    name.startsWith(folder) && parentOf(name) !== "" && may(model, who, "write", parentOf(name));
  const links = credentialsOn(model, folder)
    .filter((one) => one.kind === "link" && isPaused(one.folder));
  const permissions = [...model.users, ...model.groups].flatMap(([holder, { grants }]) =>
    [...grants.keys()].filter((name) =>
      isPaused(name) && !inheritedBy(model, holder).includes(name)
    )
      .map((name) => ({ grants, name }))
  );
  endCredentials(model, (one) => links.includes(one));
  for (const { grants, name } of permissions) grants.delete(name);
  return links.length + permissions.length > 0;
}

/** Applies a deletion that a new file survives. Its folders remain, and keep their access. */
export function deleteAround(model: Model, survivor: string, apply: (model: Model) => void): void {
  const isAbove = (folder?: string) => folder !== undefined && survivor.startsWith(folder);
  const links = model.credentials.filter(({ folder }) => isAbove(folder))
    .map((link) => ({ link, endsAt: link.endsAt }));
  const permissions = allGrants(model).map((grants) => ({ grants, before: [...grants] }));
  apply(model);
  for (const { link, endsAt } of links) link.endsAt = endsAt;
  for (const { grants, before } of permissions) {
    for (const [folder, access] of before) if (isAbove(folder)) grants.set(folder, access);
  }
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
    const answer = await admin.api("POST", "/ui/files/paused", {
      body: String(new URLSearchParams({ folder: name, choice })),
      headers: { "content-type": "application/x-www-form-urlencoded" },
    });
    if (!answer.ok) throw new Violation("result", `cannot ${choice} ${name}: ${wordsOf(answer)}`);
  }
}
