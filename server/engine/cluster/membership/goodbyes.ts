// Remembers over restarts which members said goodbye, so that nobody expels them for their silence.
// SWIM alone would: at each start it believes that everybody is alive, and declares silent members
// dead.
//
// A member is stored as `left` when it said goodbye to this node. It is stored as `well` when it
// answered while this node itself said goodbye. When nodes stop together, the last ones hear no
// goodbyes. A `well` member is excused until there is newer news of it. This node tells nobody
// about such excuses, so it does not contradict members that saw a death. If the table is lost,
// only the excuses are lost.

import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Profile } from "../../../../shared/cluster/membership/profile.ts";
import type { Belief } from "../../../../shared/cluster/membership/swim.ts";
import { decodeProfile, encodeProfile } from "../../../../shared/cluster/membership/swim_codec.ts";
import type { Database, Migrations, Statement } from "../../../platform/disk/database.ts";

/** The table of goodbyes, for openDatabase(). */
export const goodbyeMigrations: Migrations = {
  name: "goodbyes",
  steps: [
    `CREATE TABLE goodbye (
       id TEXT PRIMARY KEY, word TEXT NOT NULL, incarnation INTEGER NOT NULL, profile BLOB
     ) STRICT, WITHOUT ROWID`,
  ],
};

/** What SWIM believes about a member, with its profile if known. */
export type Remembered =
  & Pick<Belief, "id" | "state" | "incarnation" | "heardAt">
  & { readonly facts: Profile | undefined };

export interface Goodbyes {
  /** Members that said goodbye before this start, with their incarnations. */
  readonly left: ReadonlyMap<NodeId, number>;
  /** Whether a member's silence is no sign of death: it was well, and there is no newer news. */
  excuses(id: NodeId): boolean;
  /** A member's last profile from before this start. */
  lastWord(id: NodeId): Profile | undefined;
  /** Takes in the present beliefs about all other members. It never throws. */
  follow(members: readonly Remembered[]): void;
  /** Stores who is well, before this node's own goodbye. It never throws. */
  close(members: readonly Remembered[]): Promise<void>;
}

interface Row {
  readonly word: "left" | "well";
  readonly incarnation: number;
  readonly facts: Profile | undefined;
}

/** Opens the table. `onFailed` gets the errors of writes. @throws as read() */
export function openGoodbyes(
  database: Pick<Database, "read" | "write">,
  onFailed: (error: unknown) => void,
): Goodbyes {
  const rows = readRows(database);
  const left = [...rows].filter(([, { word }]) => word === "left")
    .map(([id, { incarnation }]) => [id, incarnation] as const);

  const isOver = ({ id, incarnation, heardAt }: Remembered) =>
    heardAt !== undefined || incarnation > (rows.get(id)?.incarnation ?? 0);
  const put = (member: Remembered, word: Row["word"]): Statement[] => {
    const { id, incarnation } = member;
    const known = rows.get(id);
    if (known?.word === word && known.incarnation >= incarnation) return [];
    const facts = member.facts ?? known?.facts;
    rows.set(id, { word, incarnation, facts });
    return [{
      sql: "INSERT OR REPLACE INTO goodbye VALUES (?, ?, ?, ?)",
      params: [id, word, incarnation, facts === undefined ? null : encodeProfile(facts)],
    }];
  };
  const drop = (id: NodeId): Statement[] =>
    rows.delete(id) ? [{ sql: "DELETE FROM goodbye WHERE id = ?", params: [id] }] : [];
  const followed = (members: readonly Remembered[]): Statement[] => {
    if (members.length === 0) return []; // no roster yet, or no other member
    const present = new Set(members.map(({ id }) => id));
    return [
      ...[...rows.keys()].filter((id) => !present.has(id)).flatMap(drop),
      ...members.flatMap((member) =>
        member.state === "left" ? put(member, "left") : isOver(member) ? drop(member.id) : []
      ),
    ];
  };
  const write = async (statements: readonly Statement[]) => {
    if (statements.length > 0) await database.write(statements).catch(onFailed);
  };
  return {
    left: new Map(left),
    excuses: (id) => rows.get(id)?.word === "well",
    lastWord: (id) => rows.get(id)?.facts,
    follow: (members) => void write(followed(members)),
    close: async (members) => {
      const well = members.filter(({ state, heardAt }) =>
        heardAt !== undefined && (state === "alive" || state === "suspect")
      );
      await write([...followed(members), ...well.flatMap((member) => put(member, "well"))]);
    },
  };
}

function readRows(database: Pick<Database, "read">): Map<NodeId, Row> {
  const found = database.read<
    { id: NodeId; word: Row["word"]; incarnation: number; profile: Uint8Array | null }
  >("SELECT id, word, incarnation, profile FROM goodbye");
  return new Map(found.map(({ id, word, incarnation, profile }) => {
    return [id, { word, incarnation, facts: readFacts(profile) }];
  }));
}

/** Profiles only inform people, so an unreadable one is ignored. */
function readFacts(profile: Uint8Array | null): Profile | undefined {
  if (profile === null) return undefined;
  try {
    return decodeProfile(profile);
  } catch {
    return undefined; // the member's id then serves as its name
  }
}
