// What a pool must be like after the steps so far, by the manual: who exists, what they may do, and
// which content lies where. It is plain data, and imports nothing of the product.
//
// The name of a folder ends with a slash. Times are milliseconds since the story began.

export const dayMs = 86_400_000;

export type Access = "read" | "write";
export type Way = "api" | "s3" | "dav" | "dashboard" | "cli" | "sync";

/** A text that no other step stores: its id, and spaces up to its size. */
export interface Content {
  readonly id: string;
  readonly size: number;
  /** Stored by S3 with a media type, metadata and a tag, which must stay with it. */
  readonly isLabelled: boolean;
  /** The modification time that its uploader sent, in ms since the epoch. It must stay with it. */
  readonly mtime?: number;
}

export interface Version {
  readonly content: Content;
  /** Written while its bucket had versioning on. */
  readonly hasId: boolean;
  readonly writtenAt: number;
  readonly lockedUntil: number;
  /** The step that gave it its name. */
  readonly step: number;
  /** The user who stored its content in that step; "" if the admin token did so instead. */
  author?: string | undefined;
  /** It took part in a rename, so a quota may count it together with identical files. */
  isRenamed?: boolean;
  /** Another file has taken its name while the bucket kept it. */
  isDisplaced?: boolean;
  /** Set on the copy that the first of a rename's two requests leaves under the old name. */
  copyOf?: { readonly name: string; readonly fileId: string | undefined } | undefined;
}

/** The files after a step. */
export interface Point {
  readonly step: number;
  readonly files: Map<string, Version>;
  /** The users and links that could read each file. */
  readonly readers: Map<string, string[]>;
  /** Files whose content has since left its name, so that the pool may no longer know it. */
  readonly doubtful: Set<string>;
  /** Files whose version has since been purged. It stays unknown even if the content returns. */
  readonly purged: Set<string>;
  /** The folders that have been renamed since. Their past has followed them. */
  readonly renames: Pair[];
}

/** An upload in parts that is open. */
export interface OpenUpload {
  readonly name: string;
  readonly content: Content;
  /** The id of the only credential that can complete it. An S3 upload has none. */
  readonly owner?: string | undefined;
  readonly sentAt: number;
  /** The pool may have dropped it. */
  isOld: boolean;
}

/** All that belongs to the name of one file. */
export interface Entry {
  present?: Version | undefined;
  /** Earlier versions that the bucket keeps. */
  kept: Version[];
  /** Earlier versions and the trash, with the time until which the pool must have them. */
  expiring: {
    readonly content: Content;
    readonly until: number;
    readonly step: number;
    /** Whether it belongs to a deleted file whose name another file has taken. */
    readonly displaced?: "surely" | "maybe";
  }[];
  /** A file has taken this name while the trash may have had another one. */
  wasReused?: boolean;
  /** A drive or `sync` deleted its file, so a write that follows soon may be a save. */
  mayBeSave?: boolean;
  /** What a restore from the trash brings back. */
  deleted?: Content | undefined;
  /** The user who deleted it; "" for an admin. */
  deletedBy?: string | undefined;
  /** The step that deleted it under this name, and its audience then (see `audienceOf()`). */
  deletion?: {
    readonly step: number;
    readonly audience: string[];
    /** One command deleted it together with its folder. */
    readonly isExact?: boolean;
  } | undefined;
  /** Identifies its file, from that file's first rename. */
  fileId?: string | undefined;
  isEmptied?: boolean;
  /** A file was once renamed to this name. */
  hasArrival?: boolean;
  /** Its last file was deleted while its bucket had versioning, on or suspended. */
  hasMarker?: boolean;
  /** All contents that were ever stored, copied or moved here, by their ids. */
  readonly placed: Map<string, Content>;
  /** The IDs of the contents that may be the last version of a deleted file here. */
  readonly trashed: Set<string>;
  /**
   * The contents that belong to a folder which has been renamed since, each with the folder whose
   * readers may still see it under this name.
   */
  readonly departed: Map<string, string>;
  /** Its last file was moved to this name. */
  movedTo?: string | undefined;
}

/** The target of a link that serves a file's current version. */
export interface FollowedFile {
  /** Its name, even in the trash. Undefined once another file has taken its place. */
  name: string | undefined;
  /** Replaces `name` once the model cannot tell where the file is, or whether it still exists. */
  candidates?: {
    /** The names that the file may have, each with the last step that added it. */
    readonly names: Map<string, number>;
    /** The IDs of the contents that it may ever have had. */
    readonly contents: Set<string>;
  };
}

/** A token, key, login or link. A stranger has the kind "none". */
export interface Credential {
  /** The shell variable that has its secret. */
  readonly id: string;
  /** Such as "anna's key". A later credential may have the same. */
  readonly title: string;
  readonly kind: "token" | "login" | "key" | "access" | "link" | "none";
  /** Whose rights it has. Without a user, it has those of the admin token. */
  readonly user?: string | undefined;
  /** It opens nothing outside of this folder. */
  folder?: string | undefined;
  readonly access: Access;
  /** Of an access key: its id, if the admin chose one. */
  readonly chosenId?: string | undefined;
  /** It may also create files in its folder. Only the steps of append_steps.ts use that. */
  readonly appends?: boolean;
  /** Of a link or a key: the id of the credential that made it. */
  readonly maker?: string;
  /** Of a link to a file. */
  readonly file?: { name: string; readonly content: Content; mayBeReplaced?: boolean } | undefined;
  readonly follows?: FollowedFile | undefined;
  /** Of a link: its visitors download large files in a crowd. */
  readonly hasCrowd?: boolean | undefined;
  endsAt: number;
}

/** An old and a new name, both of files or both of folders. */
export interface Pair {
  readonly from: string;
  readonly to: string;
}

/** Rights by folder. */
export type Grants = Map<string, Access>;

/** What a user or group has witnessed (model_sight.ts). */
export interface Sight {
  /** The IDs of all contents that were current where they could read. */
  readonly known: Set<string>;
  /** The IDs of all contents that their permissions may show once they are no longer current. */
  readonly possible: Set<string>;
  /** The contents that they must see, by name. */
  readonly sure: Map<string, Set<string>>;
  /** The folders that they could write after the last step. */
  folders: string[];
}

/** A user or a group. */
export interface Holder {
  readonly grants: Grants;
  /** The folders whose last right came from their owner, and not from an admin. */
  shares?: Set<string>;
  /** The folders that a user has inherited. Each counts only while its write permission lasts. */
  inherited?: Set<string>;
  sight?: Sight;
}

export interface Bucket {
  versioning?: "Enabled" | "Suspended" | undefined;
  lockDays?: number | undefined;
  quota?: number | undefined;
  expireDays?: number | undefined;
  isPublic?: boolean | undefined;
  /** Limits public access to the names that have this prefix within the bucket. */
  publicPrefix?: string | undefined;
}

export interface Model {
  now: number;
  /** The number of the next step. It makes contents and credentials unique. */
  step: number;
  readonly nodes: number;
  stoppedNode?: number | undefined;
  readonly files: Map<string, Entry>;
  /**
   * The users by name. For a user with a second factor, `recoveryCodes` names the story variables
   * that contain the unused recovery codes.
   */
  readonly users: Map<string, Holder & { hasPassword: boolean; recoveryCodes?: string[] }>;
  readonly groups: Map<string, Holder & { readonly members: Set<string> }>;
  membersShare: boolean;
  /** Also those that have ended. */
  readonly credentials: Credential[];
  /** The top folders that have settings. */
  readonly buckets: Map<string, Bucket>;
  /** The bytes that a top folder had when it got its quota. They may be more than the quota. */
  readonly usedWhenLimited: Map<string, number>;
  /** Storage policies by folder, such as "2+1". */
  readonly policies: Map<string, string>;
  uploads: OpenUpload[];
  /** The earlier times that the pool must know, the oldest first. */
  points: Point[];
  /** The names in the last few steps, newest first. */
  recentNames: string[];
  /** The last step that widened public access, or renamed a folder with its links and settings. */
  lastExposure: number;
  /** Every folder rename so far. */
  readonly renames: Pair[];
  /** The top folders that a step has put on hold. */
  readonly holds: Map<string, { readonly step: number; readonly until: number }>;
  /** Some content needs every node: it has one copy. */
  needsAllNodes: boolean;
  /** Bytes of kept versions that a backup may have brought back. */
  restoredBytes: number;
  /** A restored backup has no timeline, and its stamps may be ahead of the clock. */
  wasRestored?: boolean;
  /** The pool at the last run of the backup. */
  backup?: Model | undefined;
  /** The arguments that name the backup, and the files of each of its runs. */
  backupRuns?: { readonly target: string[]; readonly files: Map<string, Content>[] } | undefined;
}

export const token: Credential = {
  id: "TOKEN",
  title: "the admin token",
  kind: "token",
  access: "write",
  endsAt: Infinity,
};
const stranger: Credential = { ...token, id: "NOBODY", title: "a stranger", kind: "none" };

/** A pool that was just started. */
export function emptyModel(nodes: number): Model {
  return {
    now: 0,
    step: 1,
    nodes,
    files: new Map(),
    users: new Map(),
    groups: new Map(),
    membersShare: true,
    credentials: [{ ...token }, { ...stranger }],
    buckets: new Map(),
    usedWhenLimited: new Map(),
    policies: new Map(),
    uploads: [],
    points: [],
    renames: [],
    recentNames: [],
    lastExposure: 0,
    holds: new Map(),
    needsAllNodes: false,
    restoredBytes: 0,
  };
}

/** A copy to try a change on. It leaves out the past and the backup, which are large. */
export function copyOf(model: Model): Model {
  return clone({ ...model, points: [], backup: undefined, backupRuns: undefined }) as Model;
}

/** Several times quicker than `structuredClone()`, in which planning spent most of its time. */
function clone(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(clone);
  if (value instanceof Set) return new Set(value);
  if (value instanceof Map) return new Map([...value].map(([key, one]) => [key, clone(one)]));
  const copy: Record<string, unknown> = { ...value };
  for (const key in copy) copy[key] = clone(copy[key]);
  return copy;
}

/** The top folder of a name. */
export function topOf(name: string): string {
  return name.slice(0, name.indexOf("/") + 1);
}

/** The folder that a file or folder lies in; "" for a top folder. */
export function parentOf(name: string): string {
  return name.replace(/[^/]+\/?$/, "");
}

/** Whether S3 can name the top folder of this name. */
export function isInBucket(name: string): boolean {
  return /^[a-z]+\/$/.test(topOf(name));
}

export function isLive(model: Model, { endsAt }: Credential): boolean {
  return model.now < endsAt;
}

/** Ends the credentials for which `isMeant` holds, and all that was made with them. */
export function endCredentials(model: Model, isMeant: (one: Credential) => boolean): void {
  const ids = model.credentials.filter(isMeant).map(({ id }) => id);
  // What was made with a key comes after that key. A link outlives the login that made it.
  for (const one of model.credentials) {
    const maker = makerOf(model, one);
    if (maker?.kind === "key" && ids.includes(maker.id)) ids.push(one.id);
    // An expired key cannot be renewed, so the pool need not revoke it, and it stays listed.
    if (ids.includes(one.id) && isLive(model, one)) one.endsAt = 0;
  }
}

/** What is made with a key expires no later than that key. */
export function endWithin(maker: Credential, wish: number): number {
  return maker.kind === "key" ? Math.min(maker.endsAt, wish) : wish;
}

function makerOf(model: Model, link: Credential): Credential | undefined {
  return model.credentials.find(({ id }) => id === link.maker);
}

/** The rights of all users and groups. */
export function allGrants({ users, groups }: Model): Grants[] {
  return [...users.values(), ...groups.values()].map(({ grants }) => grants);
}

export function holderOf({ users, groups }: Model, name: string): Holder | undefined {
  return users.get(name) ?? groups.get(name);
}

/** Gives a right, or ends it. */
export function setRight(
  holder: Holder | undefined,
  { folder, access, isShare }: { folder: string; access: Access | "none"; isShare: boolean },
): void {
  if (holder === undefined) return;
  if (access !== "write" || holder.grants.get(folder) !== "write") holder.inherited?.delete(folder);
  if (access === "none") holder.grants.delete(folder);
  else holder.grants.set(folder, access);
  (holder.shares ??= new Set())[isShare ? "add" : "delete"](folder);
}

/** The folders that their owners have shared with a holder. */
export function sharesOf({ grants, shares }: Holder): string[] {
  return [...grants.keys()].filter((folder) => shares?.has(folder));
}

/** The folders that a user owns as an heir. Another user's home folder has no second owner. */
export function inheritedBy({ users }: Model, user: string | undefined): string[] {
  const { grants, inherited = [] } = users.get(user ?? "") ?? {};
  return [...inherited].filter((folder) =>
    grants?.get(folder) === "write" && !users.has(topOf(folder).slice(0, -1))
  );
}

/** Whether a name is in a folder that a user has inherited. */
export function inherits(model: Model, user: string | undefined, name: string): boolean {
  return inheritedBy(model, user).some((folder) => name.startsWith(folder));
}

/** Whether a name is in a user's home folder, or in an inherited one. */
export function owns(model: Model, user: string | undefined, name: string): boolean {
  return topOf(name) === `${user}/` || inherits(model, user, name);
}

export function isAdmin(model: Model, who: Credential): boolean {
  const isWhole = who.user === undefined && who.folder === undefined;
  return isWhole && isLive(model, who) && who.kind !== "none" && who.kind !== "link";
}

/** Whether anybody may read a name by S3, with or without a key. */
export function isPublic({ buckets }: Model, name: string): boolean {
  const { isPublic = false, publicPrefix = "" } = buckets.get(topOf(name)) ?? {};
  return isPublic && name.startsWith(topOf(name) + publicPrefix);
}

/** The IDs of those who can read a name but not its trash: folder links and the public. */
export function audienceOf(model: Model, name: string): string[] {
  return model.credentials.filter((who) =>
    (who.kind === "none" || who.kind === "link" && !who.file) && may(model, who, "read", name)
  ).map(({ id }) => id);
}

/** Whether a credential may read or change a file, or all files of a folder. */
export function may(model: Model, who: Credential, access: Access, name: string): boolean {
  if (who.kind === "none") return access === "read" && isPublic(model, name);
  if (!isLive(model, who) || !name.startsWith(who.folder ?? "")) return false;
  if (who.kind === "link" ? access !== who.access : access === "write" && who.access === "read") {
    return false;
  }
  const { user } = who;
  if (user === undefined) return true;
  const groups = [...model.groups.values()].filter(({ members }) => members.has(user));
  return [model.users.get(user), ...groups].flatMap((holder) => [...holder?.grants ?? []])
    .some(([folder, given]) => name.startsWith(folder) && (access === "read" || given === "write"));
}
