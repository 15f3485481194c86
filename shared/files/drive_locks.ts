// The WebDAV locks that a record stores in a header. Source: RFC 4918, 6

import { locksHeader } from "./file_labels.ts";

/** One lock of a file or folder. */
export interface Lock {
  readonly token: string;
  readonly scope: "exclusive" | "shared";
  /** Whether it also locks all below a folder. */
  readonly isDeep: boolean;
  /** What the client says of its user, as XML. */
  readonly owner: string;
  /** In milliseconds since the epoch. */
  readonly until: number;
  /** The record that it was made for: one that is renamed by other programs takes none along. */
  readonly record: string;
}

/** The locks in a record that have not expired. @throws never */
export function locksIn(
  { name, headers }: {
    readonly name: string;
    readonly headers?: Readonly<Record<string, string>> | undefined;
  },
  now: number,
): readonly Lock[] {
  const stored = headers?.[locksHeader];
  if (stored === undefined) return [];
  const locks: readonly Lock[] = JSON.parse(stored);
  return locks.filter(({ until, record }) => until > now && record === name);
}
