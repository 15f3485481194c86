// The words and pictures of the tab's page, made from the worker's state alone. All text is
// escaped, and markup has only classes and attributes, because of the strict policy.

import { formatDuration, formatRate, formatSize } from "../../shared/base/units.ts";
import { bar } from "../charts/bar.ts";
import { glyph } from "../charts/glyph.ts";
import { row } from "../charts/row.ts";
import { spark } from "../charts/spark.ts";
import { escapeMarkup } from "../charts/svg.ts";
import { agreeing, counted, listed, sinceText, sizeOf, whole } from "../pages/base/words.ts";
import { routeNote } from "../pages/pool/ring/route_words.ts";
import type { TabFile, TabState } from "./messages.ts";

/** Steps of the slider for the storage limit, in bytes. */
// deno-fmt-ignore
export const quotaSteps: readonly number[] = [
  32e6, 64e6, 128e6, 256e6, 512e6, 1e9, 2e9, 4e9, 8e9, 16e9, 32e9, 64e9, 128e9,
];

/** The slider's position for a limit. @throws never */
export function quotaStep(bytes: number): number {
  const at = quotaSteps.findLastIndex((step) => step <= bytes * 1.08);
  return Math.max(0, at);
}

/** The line above the title. */
export function sinceMarkup(state: TabState): string {
  if (state.mode !== "running") return "";
  const [word, tone] = state.nodes.length > 0 ? ["Seeding", "tab"] as const : [
    "Looking for nodes",
    "wanted",
  ];
  const sign = tone === "tab" ? glyph("tab", "tab") : glyph("looking", "wanted");
  const ago = sinceText(Math.max(0, state.at - state.since));
  return `<span class="copies is-${tone} tone">${sign}${word} for ${ago}</span>`;
}

/** The title. */
export function titleText(state: TabState): string {
  const copies = `${counted(state.blocks, "block")} (${formatSize(state.bytes)})`;
  if (state.sole.blocks > 0) {
    return `This tab has ${counted(state.sole.blocks, "block")} that no online node has.`;
  }
  if (state.mode === "paused") {
    return `Paused: ${copies} ${agreeing(state.blocks, "is")} in this browser.`;
  }
  if (state.mode === "off") {
    return state.blocks === 0 ? "This tab can seed." : `This tab stores ${copies} and can seed.`;
  }
  const extra = counted(state.blocks, "extra copy");
  if (state.nodes.length === 0) {
    return state.blocks === 0
      ? "This tab is looking for a node."
      : `This tab stores ${extra}; no node is connected.`;
  }
  const to = counted(state.nodes.length, "node");
  if (state.blocks === 0) return `This tab is connected to ${to} and has no blocks yet.`;
  const them = agreeing(state.blocks, "it");
  return `This tab stores ${extra} (${formatSize(state.bytes)}) and seeds ${them} to ${to}.`;
}

/** The words below the title. */
export function leadText(state: TabState): string {
  const copies = counted(state.blocks, "extra copy");
  if (state.sole.blocks > 0) {
    return state.mode === "running"
      ? "Keep this tab open until the pool is repaired. Some files cannot be read without it."
      : "Continue seeding, and keep this tab open. Some files cannot be read without it.";
  }
  if (state.mode === "off") {
    return "A seeding tab downloads blocks from the pool, stores them here and uploads them to " +
      "nodes that need them, as long as the dashboard is open.";
  }
  if (state.mode === "paused") {
    return "This tab transfers nothing. The pool can use the tab's blocks when you resume seeding.";
  }
  if (state.nodes.length === 0 && state.trouble !== null) {
    return `Not connected: ${state.trouble}. The tab keeps trying.`;
  }
  if (state.blocks === 0) {
    return "The node has not offered any blocks yet. The tab keeps asking.";
  }
  if (state.storage.kept === "memory") {
    return `Closing this tab removes ${copies} permanently, because this browser keeps blocks ` +
      `only in memory. ${safetyText(state)}`;
  }
  return `When you close this tab, ${counted(state.blocks, "extra copy", "stays")} in this ` +
    `browser, but the pool cannot use ${agreeing(state.blocks, "it")} until you open the ` +
    `dashboard again. ${safetyText(state)}`;
}

/** What deleting the browser's data does. */
export function forgetText(state: TabState): string {
  return `This deletes ${counted(state.blocks, "block")} (${formatSize(state.bytes)}) and this ` +
    "tab's identity and settings. Your offline files stay.";
}

/** Whether the pool depends on this tab; empty for a tab without blocks. */
export function safetyText({ blocks, sole }: TabState): string {
  const dangers = [
    sole.blocks > 0 &&
    `This tab has the last copy of ${counted(sole.blocks, "block")}: without it, files may be ` +
      "lost permanently.",
    sole.uploads > 0 && `${counted(sole.uploads, "upload", "is")} not saved in the pool yet.`,
  ].filter((danger) => danger !== false);
  if (dangers.length > 0 || blocks === 0) return dangers.join(" ");
  return sole.isConfirmed
    ? "The nodes have every block that files need."
    : "No node has confirmed yet that the pool has its own copies.";
}

/** Notices at the top, worst first, at most two. If `mine` is false, another tab runs the peer. */
export function noticesMarkup(state: TabState, mine: boolean): string {
  const notices: string[] = [];
  if (state.storage.refused) {
    notices.push(notice(
      "This browser's storage is full.",
      "The disk is full, or the storage quota is reached. The tab has stopped " +
        "downloading. Free some space, then pause and continue seeding.",
    ));
  }
  if (state.storage.kept === "memory") {
    notices.push(notice(
      "This browser cannot store data permanently.",
      "This page cannot use IndexedDB, perhaps because the window is private. The blocks are in " +
        "memory, and are gone when you close the tab.",
    ));
  }
  if (!mine) {
    notices.push(notice(
      "Another tab in this browser is seeding.",
      "Only one tab can seed at a time. This tab takes over when you close the other one.",
    ));
  }
  if (state.insecure) {
    notices.push(notice(
      "This page was loaded over plain HTTP from another machine.",
      "The browser may therefore delete stored blocks, and hashing is slower. Use HTTPS or " +
        "localhost.",
    ));
  }
  return notices.slice(0, 2).join("");
}

/** One notice as markup; both texts are escaped. */
export function notice(title: string, words: string): string {
  return `<div class="notice is-wanted">${glyph("suspect", "wanted")}` +
    `<p><b>${escapeMarkup(title)}</b> ${escapeMarkup(words)}</p></div>`;
}

/** The traffic of the last minute as a picture. */
export function sparkMarkup(state: TabState): string {
  const label = `Download ${formatRate(state.takenRate)}, upload ${formatRate(state.givenRate)}`;
  return spark(state.series, { label, large: true });
}

/** Totals and rates. */
export function ratesMarkup(state: TabState): string {
  const cell = (name: string, amount: string, rate: string) =>
    `<div><dt>${name}</dt><dd>${amount} <span class="quiet">${rate}</span></dd></div>`;
  const rate = (bytes: number) => bytes > 0 ? `· ${formatRate(bytes)}` : "";
  const all = Math.max(state.nodesKnown, state.nodes.length);
  const of = all > 0 ? `of ${whole(all)}` : "";
  return cell("uploaded", formatSize(state.given), rate(state.givenRate)) +
    cell("downloaded", formatSize(state.taken), rate(state.takenRate)) +
    cell("connected", counted(state.nodes.length, "node"), of);
}

/** What it stores: a row for the pool, then one for each file. */
export function filesMarkup(state: TabState): string {
  return helpMarkup(state) + state.files.map(fileMarkup)
    .join("");
}

function helpMarkup(state: TabState): string {
  const { on, blocks, coming, note } = state.help;
  if (!on && blocks === 0) return "";
  const cells = 100;
  const share = (count: number) => Math.min(cells, count / Math.max(1, blocks + coming) * cells);
  const held = Math.round(share(blocks));
  const picture = row([
    ...new Array<"tab">(held).fill("tab"),
    ...new Array<"wanted">(coming > 0 ? cells - held : 0).fill("wanted"),
    ...(blocks + coming === 0 ? new Array<"off">(cells).fill("off") : []),
  ], { label: `Helping the pool: ${counted(blocks, "block")}` });
  const amount = `<span class="amount">${counted(blocks, "block")}</span>`;
  return `<span>Helping the pool</span>${picture}${amount}${noteMarkup(note)}`;
}

function noteMarkup(note: string): string {
  return note === "" ? "" : `<span class="quiet">${escapeMarkup(note)}</span>`;
}

function fileMarkup(file: TabFile): string {
  const name = escapeMarkup(file.name);
  const link = `<a class="clip" href="/ui/file?name=${encodeURIComponent(file.name)}" ` +
    `title="${name}">${name}</a>`;
  const cells = file.cells.flatMap(([cell, count]) => new Array<typeof cell>(count).fill(cell));
  const label = `${file.name}: ${whole(file.held)} of ${counted(file.blocks, "block")}`;
  const picture = row(cells.length === 0 ? ["off"] : cells, { label });
  const hasFailed = file.phase === "stuck" || file.phase === "refused";
  const phase = hasFailed ? "failed" : isUpload(file) ? "uploading" : phaseText(file);
  const amount = file.blocks === 0 ? phase : `${whole(file.held)} of ${whole(file.blocks)}`;
  // The list of uploads gives their details.
  const inner = file.inner > 0 ? `including ${counted(file.inner, "inner block")}` : "";
  const note = noteMarkup(!isUpload(file) && file.note || inner);
  return `${link}${picture}<span class="amount">${amount} ` +
    `<button class="btn btn-bare" type="button" data-let-go="${name}">Remove</button></span>` +
    note;
}

/** The files that were added here, and their progress. */
export function addedMarkup(state: TabState): string {
  return state.files.filter(isUpload).map((file) => {
    const name = escapeMarkup(file.name);
    const share = file.size === 0 ? 100 : Math.round(file.cut / file.size * 100);
    const waits = file.phase === "naming" ? ' class="waits"' : "";
    const again = file.phase === "unnamed"
      ? `<button class="btn btn-bare" type="button" data-name-again="${name}">Try again</button>` +
        `<button class="btn btn-bare" type="button" data-name-both="${name}">Keep both</button>`
      : "";
    return `<div class="up"><span class="clip" title="${name}">${name}</span>` +
      `<span class="soft">${escapeMarkup(phaseText(file))}</span>` +
      `<progress max="100" value="${share}"${waits} aria-label="${name}"></progress>` +
      `<span class="up-acts">${again}</span></div>`;
  }).join("");
}

function isUpload({ cut, phase }: TabFile): boolean {
  return cut > 0 || phase === "unnamed" || phase === "refused";
}

function phaseText(file: TabFile): string {
  switch (file.phase) {
    case "asking":
      return "looking it up";
    case "cutting":
      return `reading, ${sizeOf(file.cut, file.size)}`;
    case "naming":
      return "seeding from this tab; the nodes are copying it";
    case "unnamed":
      return `seeding from this tab, but not saved in the pool yet: ${file.note}`;
    case "taking":
      return "downloading";
    case "whole":
      return file.stored ? "stored in the pool" : "complete";
    case "refused":
      return `not uploaded: ${file.note}`;
    case "stuck":
      return file.note;
    default:
      return file.phase satisfies never;
  }
}

/** The last lookup on the ring: the key's owners, and the nodes that the tab asked. */
export function lookupMarkup({ lookup }: TabState): string {
  if (lookup === null) return "";
  const { key, hops, owners } = lookup;
  const found = owners === null
    ? "asking…"
    : owners.length === 0
    ? "not found: too few nodes responded"
    : listed(owners);
  const way = hops.map(({ node, ms }) =>
    `<li>${escapeMarkup(node)} <small>${
      ms === null ? "no answer" : formatDuration(ms)
    }</small></li>`
  );
  return `<dt>Key</dt><dd>${escapeMarkup(key)}</dd><dt>Owners</dt><dd>${escapeMarkup(found)}</dd>` +
    `<dt>Route</dt><dd><ol class="hops">${way.join("")}</ol>` +
    `<small class="soft">${escapeMarkup(routeNote)}</small></dd>`;
}

/** Describes a tab's used space against `chosen`, a limit that the user may not have saved yet. */
export function spaceText({ bytes, quota }: TabState, chosen: number = quota): string {
  return chosen >= bytes
    ? sizeOf(bytes, chosen)
    : `${formatSize(chosen)}: removes ${formatSize(bytes - chosen)}`;
}

/** The bar that shows the used storage. */
export function spaceMarkup(state: TabState): string {
  const share = state.bytes / Math.max(1, state.quota) * 1_000;
  const label = `${sizeOf(state.bytes, state.quota)} used`;
  return bar({ tab: state.bytes > 0 ? Math.max(2, share) : 0 }, { label });
}

/** What the browser allows and promises; the text below the slider. */
export function quotaNote(state: TabState): string {
  const { kept, allowed, persisted } = state.storage;
  if (kept === "memory") {
    return "The tab never exceeds this limit. Blocks are kept in memory only.";
  }
  const limit = allowed === null
    ? "does not report its storage limit"
    : `allows ${formatSize(allowed)}`;
  const promise = persisted === true
    ? "has granted persistent storage"
    : persisted === false
    ? "may delete the blocks when the disk is full"
    : "does not report whether storage is persistent";
  return `The tab never exceeds this limit. The browser ${limit}, and ${promise}.`;
}

/** Facts about this browser. */
export function browserMarkup(state: TabState): string {
  const { kept, allowed, persisted } = state.storage;
  const room = allowed === null ? "" : `, ${formatSize(allowed)} allowed`;
  const storage = kept === "memory"
    ? "memory only, lost when the tab closes"
    : `${persisted === true ? "persistent" : "kept unless the disk fills up"}${room}`;
  const late = state.lateMs > 0
    ? `yes: seeding ran ${(state.lateMs / 1_000).toFixed(1)} s late`
    : "no (seeding runs in a Web Worker)";
  const shared = state.tabs > 1 ? `, shared by your ${state.tabs} tabs` : "";
  const { peer } = state;
  const through = state.nodes.length === 0
    ? "no node"
    : listed(state.nodes.map(({ name }) => name));
  const line = (term: string, words: string) => `<dt>${term}</dt><dd>${words}</dd>`;
  return line("Storage", escapeMarkup(storage)) + line("Throttled", escapeMarkup(late)) +
    line(
      "Identity",
      `<code title="${escapeMarkup(peer)}">${
        escapeMarkup(`${peer.slice(0, 4)}…${peer.slice(-4)}`)
      }` +
        `</code>${shared}`,
    ) +
    line("Through", escapeMarkup(through));
}
