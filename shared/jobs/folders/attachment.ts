// An attachment is anything that the pool stores about a folder by its name: rights, keys, links,
// bucket settings and storage policies. This file has their common type, and says who may see and
// who may end each.

import {
  type Access,
  type Caller,
  may,
  mayRevokeLink,
  owns,
  sees,
} from "../../access/people/rights.ts";

/** A `link` shows its folder as it changes, or takes uploads. A `file-link` shows fixed files. */
export const attachmentKinds = [
  "own-folder",
  "user-right",
  "group-right",
  "user-key",
  "stored-key",
  "derived-key",
  "link",
  "file-link",
  "setting",
  "storage-policy",
] as const;

/** One thing that is attached to a folder. It holds for all names below that folder. */
export interface Attachment {
  readonly kind: typeof attachmentKinds[number];
  /** With its last slash; "" is the whole pool. */
  readonly folder: string;
  /** The name of the user, group or setting, the id of the key or link, or the policy's form. */
  readonly id: string;
  /** What it is and does, such as "group office may write". It does not name the folder. */
  readonly text: string;
  /**
   * Of a key or setting: its exact effect within `folder`, encoded for comparisons. `text` omits
   * and rounds details, and may be reworded. It is never stored or sent.
   */
  readonly terms?: string;
  /** Of a group's permission: whether it is paused for all members but the one in `users`. */
  readonly isKept?: boolean;
  /** The users whose right, key or link it is. */
  readonly users?: readonly string[];
  readonly access?: Access;
  /** Of a link to fixed files: the first few files and folders that were picked for it. */
  readonly picks?: readonly string[];
  /** The ID of the file that a link follows. */
  readonly fileId?: string | undefined;
  /** Of a permission, folder link or public access: when it began at the latest, in ms. */
  readonly showsSince?: number | undefined;
  /** Of a right: the owner of the folder gave it, and no admin. */
  readonly isShared?: boolean | undefined;
  /** Whether the permission makes its user the owner of an inherited folder. */
  readonly isInherited?: boolean | undefined;
}

/** Those that are attached to a folder itself or to one below it. */
export function attachedWithin<Item extends Pick<Attachment, "folder">>(
  items: readonly Item[],
  folder: string,
): Item[] {
  return items.filter((item) => item.folder.startsWith(folder));
}

/** Whether it lets somebody reach the files that are stored under its folder's name later. */
export function opensFolder({ kind, id }: { readonly kind: string; readonly id: string }): boolean {
  if (kind === "setting") return id === "public";
  return kind !== "file-link" && kind !== "storage-policy";
}

/** Whether it is a user's or a group's right. */
export function isRight({ kind }: Pick<Attachment, "kind">): boolean {
  return kind === "user-right" || kind === "group-right";
}

/** Whether it is an access key, which belongs to no user. */
export function isAccessKey({ kind }: { readonly kind: string }): boolean {
  return kind === "stored-key" || kind === "derived-key";
}

/** Whether an attachment is an access key or a user's key. */
export function isKey(item: { readonly kind: string }): boolean {
  return item.kind === "user-key" || isAccessKey(item);
}

/** Whether it belongs to a bucket, which exists without files and which only admins change. */
export function isOfBucket(item: Attachment): boolean {
  return item.kind === "setting" || isAccessKey(item);
}

/** Whether a caller may know of it. A member learns who else reaches their files, and no more. */
export function isKnownTo(caller: Caller, item: Attachment): boolean {
  if (caller.role === "admin") return true;
  // These two concern everybody who has a folder below.
  if (item.kind === "setting" && ["public", "quota"].includes(item.id)) {
    return sees(caller, item.folder);
  }
  if (item.kind === "setting" || item.kind === "storage-policy") {
    return may(caller, "read", item.folder);
  }
  if (caller.isLimited) return false;
  // A link to fixed files names them.
  const isNear = item.kind === "file-link"
    ? may(caller, "read", item.folder)
    : sees(caller, item.folder);
  return isNear || isHeldBy(caller, item);
}

/** Whether it is the caller's own right, key or link, or a right of one of their groups. */
export function isHeldBy(caller: Caller, item: Attachment): boolean {
  return !caller.isLimited && item.users?.includes(caller.name ?? "") === true;
}

/** Whether a caller may end it. A member may end their own keys, and some links and shares. */
export function mayEnd(caller: Caller, item: Attachment): boolean {
  if (item.kind === "own-folder" || !caller.mayWrite) return false;
  if (caller.role === "admin") return true;
  if (item.isShared) return !caller.isLimited && owns(caller, item.folder);
  const isOwn = isHeldBy(caller, item);
  if (item.kind !== "link" && item.kind !== "file-link") return item.kind === "user-key" && isOwn;
  return mayRevokeLink(caller, { folder: item.folder, isOwn });
}

/** Its text with its folder, for lists that mix several folders. */
export function attachmentLine({ text, folder }: Pick<Attachment, "text" | "folder">): string {
  return `${text} (${folder === "" ? "all folders" : folder})`;
}

/** Who or what has the access, without saying what it allows. For access that is paused. */
export function holderLine({ kind, id, users = [], folder }: Attachment): string {
  const owner = users[0] === undefined ? "" : ` of ${users[0]}`;
  const holders: Partial<Record<Attachment["kind"], string>> = {
    "user-right": `user ${id}`,
    "group-right": `group ${id}`,
    "user-key": `a key${owner}`,
    "link": `a link${owner}`,
    "file-link": `a link${owner}`,
    "setting": "anonymous visitors",
  };
  return attachmentLine({ text: holders[kind] ?? "an access key", folder });
}
