// The requests with which the page of a crowd link downloads a file.
// Source: docs/links.md

import { Violation } from "./step.ts";
import type { Answer, Visitor } from "./visitor.ts";

/** Smaller files are downloaded directly. */
export const crowdBytes = 4 * 2 ** 20;

/** The CID of an empty file, for a visitor who was not told one. */
const anyCid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
const firstReport = {
  visitor: "a-visitor-of-a-story",
  serial: 0,
  have: 0,
  received: 0,
  fromNode: 0,
  fromNeighbours: 0,
  parent: null,
  children: [],
  isLeaving: true,
};

/**
 * Downloads a range, lists the file's leaves, and joins its crowd for a moment.
 * @returns the download, with the CID that the list names
 * @throws {Violation} unless the crowd admits exactly those who can download a large file
 */
export async function readInCrowd(
  visitor: Visitor,
  { path, headers }: { readonly path: string; readonly headers: { readonly range: string } },
): Promise<Answer> {
  const download = await visitor.api("GET", `${path}?raw=1`, { headers });
  const size = Number(download.headers.get("content-range")?.split("/")[1]);
  const list = await visitor.api("GET", `${path}?view=leaves`);
  const { cid = anyCid, leaves = [] } = list.ok ? JSON.parse(list.text) : {};
  const joined = await visitor.json("POST", `${path}?view=crowd`, { ...firstReport, cid });
  const isOwed = download.ok && size >= crowdBytes;
  // 412 tells the visitor that the file has another CID.
  const admits = joined.ok || !isOwed && joined.status === 412;
  const listed = leaves.reduce((sum: number, leaf: { size: number }) => sum + leaf.size, 0);
  if (list.ok !== isOwed || admits !== isOwed || isOwed && listed !== size) {
    const text = `${visitor.who.title} answers ${download.status} for a file of ${size} bytes, ` +
      `${list.status} for its leaves of ${listed} bytes, and ${joined.status} for its crowd`;
    throw new Violation(isOwed ? "result" : "ended", text, visitor.lines);
  }
  return isOwed ? { ...download, text: `${download.text} ${cid}` } : download;
}
