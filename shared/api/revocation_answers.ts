// The requests and responses of `skyring revoke`.

import * as v from "valibot";
import { answer, count, type Shaped, text, texts } from "./fields.ts";

/** The secrets and checks that a revocation leaves to an admin. */
export const checklistItems = [
  "review",
  "logins",
  "admins",
  "flags",
  "gateways",
  "edge",
  "backups",
  "https",
  "sso",
  "webhook",
] as const;
export type ChecklistItem = typeof checklistItems[number];

/** A request to shut out machines. Without nodes, it only replaces the pool's credentials. */
export const revokeBody = v.strictObject({
  nodes: v.optional(v.pipe(texts, v.maxLength(256)), []),
  token: v.optional(v.pipe(text, v.description("The new admin token; required unless dryRun"))),
  dryRun: v.optional(v.boolean(), false),
  force: v.optional(v.boolean(), false),
  diskOnly: v.optional(
    v.pipe(v.boolean(), v.description("Spares the machine's other nodes")),
    false,
  ),
  keepAccess: v.optional(
    v.pipe(v.boolean(), v.description("Keeps links and members' keys")),
    false,
  ),
});
export type RevokeRequest = Shaped<typeof revokeBody>;

/** What to do with a paused link or key, or with an item of the checklist. */
export const decisionBody = v.strictObject({
  id: v.pipe(text, v.maxLength(512)),
  action: v.picklist(["keep", "discard", "done"]),
});
export type RevocationDecision = Shaped<typeof decisionBody>;

const credential = v.object({
  id: text,
  kind: v.picklist(["link", "access-key", "user-key"]),
  label: text,
  owner: v.pipe(v.nullable(text), v.description("null: the admin token")),
  mayKeep: v.pipe(v.boolean(), v.description("False for a key with an admin's permissions")),
  createdAt: v.optional(v.pipe(v.number(), v.description("In milliseconds since the epoch"))),
});
export type CredentialRow = Shaped<typeof credential>;

const nodes = v.array(v.object({ id: text, name: text, isOnline: v.boolean() }));
const checklist = v.array(v.object({ id: text, action: text }));

/** The plan of a revocation, or its result. */
export const revocationPlanAnswer = answer(
  "RevocationPlan",
  v.object({
    state: v.pipe(
      v.picklist(["planned", "running", "finished"]),
      v.description(
        "running: the nodes are shut out, but sessions and links are still being updated",
      ),
    ),
    revoked: nodes,
    survivors: nodes,
    expelled: v.pipe(texts, v.description("Former members that will need a new invitation")),
    risks: v.pipe(texts, v.description("Why the request needs force")),
    historiesLost: v.optional(
      v.pipe(count, v.description("Files that may lose earlier versions or a copy in the trash")),
    ),
    histories: v.optional(v.pipe(texts, v.description("The first names of those files"))),
    endsBackups: v.optional(
      v.pipe(texts, v.description("The targets of the backups that the revoked nodes run")),
    ),
    paused: v.array(credential),
    kept: v.pipe(v.array(credential), v.description("These also work for whoever has the disk")),
    checklist,
    unconfirmed: v.pipe(texts, v.description("Survivors that have not confirmed the new token")),
  }),
);
export type RevocationPlan = Shaped<typeof revocationPlanAnswer>;

/** What remains of the latest revocation. A member sees only their own links and keys. */
export const revocationAnswer = answer(
  "Revocation",
  v.object({
    state: v.picklist(["none", "running", "finished"]),
    paused: v.array(credential),
    checklist,
  }),
);
export type RevocationStatus = Shaped<typeof revocationAnswer>;
