// The block store's rows about segments: their lengths, and their used and wasted bytes.
// block_index.ts defines these tables, and the triggers that keep them exact.

import type { Database, Statement } from "../../../platform/disk/database.ts";

/** A segment, and how many of its bytes blocks use. */
export interface SegmentRow {
  readonly id: number;
  readonly used: number;
}

/** Segments that have been filled and not removed since. @throws as Database.read() */
export function listSegments(database: Database): readonly SegmentRow[] {
  return database.read("SELECT id, used FROM segments");
}

/**
 * The segment with the fewest used bytes, among those with all records entered. Loose blocks come
 * first. @throws as Database.read()
 */
export async function emptiestSegment(database: Database): Promise<SegmentRow | undefined> {
  const [segment] = await database.readAsync<SegmentRow>(
    `SELECT id, used FROM segments WHERE id < max(1, (SELECT place >> 32 FROM indexed))
      ORDER BY id > 0, used LIMIT 1`,
  );
  return segment;
}

/** A segment, and a length that covers all its blocks; null if none is recorded. */
export interface SegmentLength {
  readonly id: number;
  readonly bytes: number | null;
}

/** The next segments with blocks, after a number. @throws as Database.read() */
export function listSegmentEnds(
  database: Database,
  page: { readonly after: number; readonly limit: number },
): readonly SegmentLength[] {
  const sql = `SELECT id, bytes FROM segments LEFT JOIN segment_ends USING (id)
    WHERE id > ? AND used > 0 ORDER BY id LIMIT ?`;
  return database.read(sql, page.after, page.limit);
}

/** Records where the last block of a closed segment ends. @throws never */
export function putSegmentEnd({ id, bytes }: SegmentLength): Statement {
  return { sql: "INSERT OR REPLACE INTO segment_ends VALUES (?, ?)", params: [id, bytes] };
}

const wasteSql = `SELECT total(bytes - used) AS waste FROM segments JOIN segment_ends USING (id)
  WHERE bytes - used > ?`;

/** The unused bytes of all closed segments that have over `bytesMin`. @throws as Database.read() */
export function sumWaste(database: Database, bytesMin: number): number {
  return database.readOne<{ waste: number }>(wasteSql, bytesMin)?.waste ?? 0;
}

/** Sums the unused bytes of closed segments like sumWaste(), without blocking the main thread. */
export async function loadWaste(database: Database, bytesMin: number): Promise<number> {
  return (await database.readAsync<{ waste: number }>(wasteSql, bytesMin))[0]?.waste ?? 0;
}

/** Bytes used in one segment. @throws as Database.read() */
export function usedOf(database: Database, segment: number): number {
  const sql = "SELECT used FROM segments WHERE id = ?";
  return database.readOne<SegmentRow>(sql, segment)?.used ?? 0;
}

/** Removes the row of a segment whose file is gone. The caller deals with its list. */
export function deleteSegment(id: number): Statement[] {
  return [
    { sql: "DELETE FROM segments WHERE id = ? AND used = 0", params: [id] },
    { sql: "DELETE FROM doomed_lists WHERE id = ?", params: [id] },
  ];
}

/** The segments that an earlier release has removed. @throws as Database.read() */
export function listDoomedLists(database: Database): number[] {
  return database.read<{ id: number }>("SELECT id FROM doomed_lists").map(({ id }) => id);
}

/** Records that the lists of those segments are gone. */
export const clearDoomedLists: Statement = { sql: "DELETE FROM doomed_lists", params: [] };
