// Which earlier versions and deleted files a member's permissions show. A write permission shows
// those that were current in its folder at or after the time when it was given. A read permission
// shows none, so that deleting, moving or replacing a file withdraws it. A bucket's kept versions
// are not withdrawn, so both kinds of permission show them from that time on.
//
// The time is enough until a file moves. A move that would change who sees a version therefore
// records its audience: the users and groups whose permissions showed it under its old name.

import { overlaps } from "../../base/paths.ts";

/** The users and groups who saw a version before its file was moved. */
export interface Audience {
  readonly holders: readonly string[];
  /** Permissions that were given after this time, in ms since the epoch, do not show it. */
  readonly movedAt: number;
}

/** What decides which permissions show a version. */
export interface Ending {
  /** When it was replaced or deleted, in ms since the epoch. */
  readonly replacedAt: number;
  /** When it stopped being current, if a bucket then kept it until `replacedAt`. */
  readonly endedAt?: number | undefined;
  readonly audience?: Audience | undefined;
  /** True while a bucket with versioning keeps it. */
  readonly isKeptByBucket?: boolean | undefined;
}

/** A permission of a user, or of one of their groups. */
export interface Permission {
  /** With its last slash, in NFC. "" is the whole pool. */
  readonly folder: string;
  /** Identifies the user or group. */
  readonly holder: string;
  /** A hybrid time in ms. It is 0 for an owner, and if the permission stores none. */
  readonly givenAt: number;
  readonly isReadOnly?: boolean | undefined;
}

/** What a move to another name means for the earlier versions of a file. */
export interface ReaderChange {
  /** Whether `replacedAt` would suggest that someone knows a version who could never see it. */
  exposes(version: Ending): boolean;
  /** The audience with which a version keeps its readers; undefined if it needs none. */
  audienceOf(version: Ending): Audience | undefined;
}

/** Bounds the size of a record. Further holders lose sight of a moved file's earlier versions. */
const holdersMax = 200;

/** Later than any time. Unlike Infinity, it can be passed to the database. */
export const never = Number.MAX_SAFE_INTEGER;

/** Whether the permissions of one user show a version of `name`. Without any, nothing is hidden. */
export function showsVersion(
  permissions: readonly Permission[] | undefined,
  { name, version }: { readonly name: string; readonly version: Ending },
): boolean {
  if (permissions === undefined) return true;
  const { audience } = version;
  const until = audience?.movedAt ?? endOf(version);
  const showsIt = ({ givenAt, isReadOnly }: Permission): boolean =>
    givenAt <= until && (!isReadOnly || version.isKeptByBucket === true);
  return covering(permissions, name).some(showsIt) &&
    (audience === undefined || permissions.some(({ holder }) => audience.holders.includes(holder)));
}

/** When the oldest permission on, above or below a prefix was given; 0 if there is none. */
export function accessSince(
  permissions: readonly Permission[] | undefined,
  prefix: string,
): number {
  const times = overlapping(permissions, prefix).map(({ givenAt }) => givenAt);
  return times.length === 0 ? 0 : Math.min(...times);
}

/** A time in ms before which nothing that ended below a prefix is shown; `never` for a reader. */
export function earliestBelow(
  permissions: readonly Permission[] | undefined,
  prefix: string,
): number {
  const near = overlapping(permissions, prefix);
  const times = near.map(({ givenAt, isReadOnly }) => isReadOnly ? never : givenAt);
  return times.length === 0 ? 0 : Math.min(...times);
}

/** Compares the readers of two names. `readers` has the permissions of each member and group. */
export function compareReaders(
  readers: readonly (readonly Permission[])[],
  { from, to, now }: { readonly from: string; readonly to: string; readonly now: number },
): ReaderChange {
  const sees = (name: string, version: Ending) => (permissions: readonly Permission[]) =>
    showsVersion(permissions, { name, version });
  const holdersAt = (time: number): string[] => {
    const given = covering(readers.flat(), from)
      .filter(({ givenAt, isReadOnly }) => givenAt <= time && !isReadOnly);
    return [...new Set(given.map(({ holder }) => holder))].slice(0, holdersMax);
  };
  // Readers who lose the file count too, so that they see its past again if it is moved back.
  const audienceOf = (version: Ending): Audience | undefined => {
    const [before, after] = [sees(from, version), sees(to, version)];
    if (readers.every((one) => before(one) === after(one))) return version.audience;
    return { holders: version.audience?.holders ?? holdersAt(endOf(version)), movedAt: now };
  };
  return {
    audienceOf,
    exposes(version) {
      const { replacedAt } = version;
      const afterMove = sees(to, { ...version, audience: audienceOf(version) });
      const hadAccess = (own: readonly Permission[], name: string): boolean =>
        covering(own, name).some(({ givenAt }) => givenAt <= replacedAt);
      return readers.some((own) =>
        sees(to, { replacedAt })(own)
          ? !afterMove(own)
          : hadAccess(own, to) && !hadAccess(own, from)
      );
    },
  };
}

/** When a version was last current, in ms since the epoch. */
export function endOf({ endedAt, replacedAt }: Ending): number {
  return endedAt ?? replacedAt;
}

function covering(permissions: readonly Permission[], name: string): Permission[] {
  const composed = name.normalize("NFC");
  return permissions.filter(({ folder }) => composed.startsWith(folder));
}

function overlapping(permissions: readonly Permission[] | undefined, prefix: string): Permission[] {
  const composed = prefix.normalize("NFC");
  return (permissions ?? [])
    .filter(({ folder }) => overlaps(composed, folder));
}
