// The grid of pictures (web/pages/files/photo_grid.tsx): loads the thumbnails that are in sight,
// and adds the next page while one scrolls.

import { hasFewConnections, make, parsePage } from "../page/elements.ts";
import { emit } from "../page/events.ts";
import { drawFirstFrame } from "./video_frame.ts";

type Frame = Promise<string | undefined>;
/** Resolves with the frame of the video with this CID, and may call `draw` for it. */
type FrameSource = (cid: string, draw: () => Frame) => Frame;

const isViewing = () => document.querySelector(".viewer[open]") !== null;
const grid = () => document.getElementById("photos");
const pages = () => document.querySelector("[data-pages]");
/** The link to the page after the last one in the grid. */
export const nextLink = (): HTMLAnchorElement | null =>
  document.querySelector("[data-pages] [rel=next]");
const tilesShownMax = 300;
const retryMs = 5_000;

/** The style sheet hides thumbnails, so the browser asks for none by itself. */
const asked: WeakSet<Element> = new WeakSet();
let loading = 0;
let isDrawingVideo = false;
let frame = 0;
let frameOf: FrameSource = (_cid, draw) => draw();

/** Starts to fill the grid of this page and of later ones. */
export function startPhotoGrid(frames = frameOf): void {
  frameOf = frames;
  document.addEventListener("htmx:before:swap", () => {
    const isInUse = document.querySelector(".tile :checked, .viewer[open]") !== null;
    if (isInUse || scrollY > innerHeight) return;
    for (const kept of [grid(), pages()]) kept?.removeAttribute("hx-morph-skip");
  });
  document.addEventListener("htmx:after:swap", loadSoon);
  addEventListener("scroll", loadSoon, { passive: true });
  addEventListener("resize", loadSoon);
  loadSoon();
}

/** A new thumbnail takes a moment, and must not hold the connections that others need. */
function loadsMax(): number {
  if (!hasFewConnections()) return 6;
  return isViewing() || document.getElementById("uploads")?.hasAttribute("data-busy") ? 1 : 3;
}

function loadSoon(): void {
  frame ||= requestAnimationFrame(load);
}

function load(): void {
  cancelAnimationFrame(frame);
  frame = 0;
  const list = grid();
  if (list === null) return;
  const tiles = list.children;
  const { columns, pitch, top } = rowsOf(list);
  const topOf = (index: number) =>
    index < tiles.length ? top + Math.floor(index / columns) * pitch : Infinity;
  const row = Math.max(0, Math.floor(-top / pitch));
  hideFar(list, { row, columns, pitch });
  const first = row * columns;
  for (let at = first; loading < loadsMax() && topOf(at) < 2 * innerHeight; at++) {
    const picture = tiles[at]?.querySelector("img");
    if (picture && !asked.has(picture)) loadOne(picture);
    // A video costs far more than a thumbnail, so only visible ones are loaded, one at a time.
    if (isDrawingVideo || isViewing() || topOf(at) >= innerHeight) continue;
    const video = tiles[at]?.querySelector("[data-kind=video]");
    if (video && !asked.has(video)) loadVideoTile(video);
  }
  if (topOf(tiles.length - 1) < 3 * innerHeight) loadMore();
}

/** `pitch` is the distance between two rows. */
function rowsOf(list: HTMLElement): { columns: number; pitch: number; top: number } {
  const { gridTemplateColumns, rowGap } = getComputedStyle(list);
  const tile = list.children[Number(list.dataset["first"] ?? 0)]?.getBoundingClientRect();
  const pitch = (tile?.height ?? 0) + parseFloat(rowGap);
  const { top } = list.getBoundingClientRect();
  return { columns: gridTemplateColumns.split(" ").length, pitch, top };
}

/** Thousands of tiles would make every frame slow, so padding stands for those far out of sight. */
function hideFar(
  list: HTMLElement,
  { row, columns, pitch }: { row: number; columns: number; pitch: number },
): void {
  const { length } = list.children;
  const [rows, block] = [Math.ceil(length / columns), Math.ceil(innerHeight / pitch) + 2];
  const from = Math.max(0, Math.floor(Math.min(row, rows - 1) / block) - 1) * block;
  const to = Math.min(rows, from + 4 * block);
  const shown = [from, to, length, columns, Math.round(pitch)].join();
  if (length <= tilesShownMax || list.dataset["shown"] === shown) return;
  list.dataset["shown"] = shown;
  list.dataset["first"] = String(from * columns);
  [...list.children].forEach((tile, index) =>
    tile.toggleAttribute("hidden", index < from * columns || index >= to * columns)
  );
  list.style.paddingBlock = `${from * pitch}px ${(rows - to) * pitch}px`;
}

async function loadOne(picture: HTMLImageElement): Promise<void> {
  asked.add(picture);
  loading++;
  picture.loading = "eager";
  if (picture.dataset["src"]) picture.src = picture.dataset["src"];
  const isShown = await picture.decode().then(() => true, () => picture.naturalWidth > 0);
  picture.classList.toggle("is-shown", isShown);
  loading--;
  loadSoon();
}

async function loadVideoTile(link: Element): Promise<void> {
  asked.add(link);
  loading++;
  isDrawingVideo = true;
  const cid = link.getAttribute("data-cid");
  // The frame is kept under the listed CID, and the file may have been replaced since.
  const url = `${link.getAttribute("data-photo")}${cid ? `?version=${cid}` : ""}`;
  // Browsers report a broken connection like an unknown format, so any failure is retried once.
  const draw = async () => await drawFirstFrame(url) ?? await drawFirstFrame(url);
  const src = await (cid ? frameOf(cid, draw) : draw());
  if (src !== undefined) {
    const picture = make("img", { src, alt: "", className: "is-shown", draggable: false });
    asked.add(picture);
    link.querySelector(".thumb")?.append(picture);
  }
  isDrawingVideo = false;
  loading--;
  loadSoon();
}

let adding: Promise<void> | undefined;
let failedAt = -retryMs;

/** Adds the next page, if there is one. Never rejects. */
export function loadMore(): Promise<void> | undefined {
  const link = nextLink();
  if (link === null || performance.now() - failedAt < retryMs) return undefined;
  return adding ??= addPage(link)
    .catch(() => void (failedAt = performance.now())) // the link still leads there
    .finally(() => {
      adding = undefined;
      loadSoon();
    });
}

async function addPage(link: HTMLAnchorElement): Promise<void> {
  const { href } = link;
  const answer = await fetch(href, { headers: { accept: "text/html" } });
  const page = parsePage(await answer.text());
  const tiles = page.getElementById("photos")?.children;
  if (!answer.ok || tiles === undefined) throw new Error("Cannot load the next page");
  if (nextLink()?.href !== href) return;
  // In each frame, the browser would look whether each lazy picture has come into sight.
  for (const picture of page.images) {
    picture.dataset["src"] = picture.getAttribute("src") ?? "";
    picture.removeAttribute("src");
    picture.removeAttribute("loading");
  }
  grid()?.append(...[...tiles].filter(({ id }) => document.getElementById(id) === null));
  const following = page.querySelector("[data-pages] [rel=next]")?.getAttribute("href");
  pages()?.querySelector("span")?.remove();
  if (following) nextLink()?.setAttribute("href", following);
  else nextLink()?.remove();
  // A poll knows only the first page.
  for (const kept of [grid(), pages()]) kept?.setAttribute("hx-morph-skip", "");
  emit("rows", null);
}

/** Focuses a tile's link, even if the tile is so far out of sight that it is hidden. */
export function focusTile(link: HTMLElement | undefined): void {
  const [list, tile] = [grid(), link?.parentElement];
  if (list !== null && tile?.hidden) {
    const { columns, pitch, top } = rowsOf(list);
    scrollBy(0, top + Math.floor([...list.children].indexOf(tile) / columns) * pitch);
    load();
  }
  link?.focus();
  loadSoon();
}
