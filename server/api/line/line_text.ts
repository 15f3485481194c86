// The answers of the line protocol as text.

import type { Liveness } from "../../../shared/cluster/membership/status.ts";
import type { LineFile, LineStat, LineView, LineWalk } from "./line_service.ts";

const unset = "<unset>";

interface Place {
  readonly host: string;
  readonly port: number;
}

/** `NODE STATUS`: the addresses of this node and of its successor. @throws never */
export function statusText({ members, self }: LineView): string {
  const at = members.findIndex(({ id }) => id === self);
  const next = members.length < 2 ? undefined : members[(at + 1) % members.length];
  return `PORT ${members[at]?.line ?? unset}\nNEXT ${next?.line ?? unset}\nOK\n`;
}

/** `NETMAP GET`: sorted by host and port, nodes without an address last. @throws never */
export function netmapText(view: LineView): string {
  const own = placeOf(lineOf(view, view.self));
  const rows = view.members
    .map(({ line, state }) => ({ place: placeOf(line), state }))
    .sort((left, right) => order(left.place, right.place));
  const lines = rows.map(({ place, state }) => `${label(place, own)}=${stateWords[state]}\n`);
  return `${lines.join("")}OK\n`;
}

/** `TOPOLOGY WALK`: the edges of the ring, beginning at the answering node. @throws never */
export function walkText(view: LineView, { steps, broken }: LineWalk): string {
  const own = placeOf(lineOf(view, view.self));
  const name = (id: string) => label(placeOf(lineOf(view, id)), own);
  const names = steps.map(({ node }) => name(node));
  const [first] = names;
  if (broken === null && names.length > 1 && first !== undefined) names.push(first);
  const edges = names.slice(1).map((next, index) => `${names[index]}->${next}\n`);
  const end = broken === null
    ? "OK\n"
    : `ERR ring breaks at ${name(broken.at)}: ${broken.reason}\n`;
  return edges.join("") + end;
}

/** The first line of `FILE LIST`. */
export const listHeader = "name,start,size\n";

/** One row of `FILE LIST`. Source: RFC 4180, 2 @throws never */
export function fileText(file: LineFile, view: LineView): string {
  const own = placeOf(lineOf(view, view.self));
  const start = file.firstOwner === null
    ? unset
    : label(placeOf(lineOf(view, file.firstOwner)), own);
  return `${quoted(file.name)},${quoted(start)},${file.size}\n`;
}

/** `FILE STAT`. @throws never */
export function statText(stat: LineStat): string {
  const { cid, size, replicas: { least, wanted } } = stat;
  return `CID ${cid}\nSIZE ${size}\nREPLICAS ${least}/${wanted}\nOK\n`;
}

/** `FILE PUSH` done. @throws never */
export function pushedText(size: number, blocks: number): string {
  return `FILE ${size} bytes split into ${blocks} chunks and distributed\nOK\n`;
}

/** An error as one line, also when the reason has line breaks. @throws never */
export function errorText(reason: string): string {
  return `ERR ${reason.replace(/\p{Cc}+/gu, " ").trim()}\n`;
}

const stateWords: Readonly<Record<Liveness, "Alive" | "Dead">> = {
  alive: "Alive",
  suspect: "Alive", // it may still answer
  dead: "Dead",
  left: "Dead",
};

/**
 * A field of CSV. A spreadsheet would run one that begins like a formula, unless an apostrophe
 * comes first. Where it divides fields at semicolons, a formula may also begin after one.
 */
function quoted(field: string): string {
  const text = /^\s*[=+\-@]/.test(field) ? `'${field}` : field;
  return /[",\r\n]|;\s*[=+\-@]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function lineOf(view: LineView, id: string): string | null {
  return view.members.find((member) => member.id === id)?.line ?? null;
}

function placeOf(line: string | null): Place | undefined {
  const match = /^(.+):(\d{1,5})$/.exec(line ?? "");
  return match === null ? undefined : { host: match[1] ?? "", port: Number(match[2]) };
}

function label(place: Place | undefined, own: Place | undefined): string {
  if (place === undefined) return unset;
  return place.host === own?.host ? String(place.port) : `${place.host}:${place.port}`;
}

function order(left: Place | undefined, right: Place | undefined): number {
  if (left === undefined || right === undefined) {
    return Number(left === undefined) - Number(right === undefined);
  }
  if (left.host === right.host) return left.port - right.port;
  return left.host < right.host ? -1 : 1;
}
