// Keys and dragging for the list of files. The list is replaced by polls, so these find their rows
// by name or by the focus, and never by their places.

import { picked, pickedFields, pickForm as form, rowBoxes as boxes, startPicks } from "./picks.ts";
import { renameRow } from "./row_menu.ts";

/** Starts the keys, the selection and dragging. */
export function startSelection(): void {
  startPicks();
  addEventListener("keydown", handleKey);
  startDragging();
}

const rowOf = (from: Element | null) =>
  from?.closest(":is(tr, li):has(input[form=picked])") ?? null;

function go(step: number): void {
  const links = [
    ...document.querySelectorAll("tr:has(input[form=picked]) .name a, .tile > a:first-child"),
  ] as HTMLElement[];
  const now = links.findIndex((link) => rowOf(link) === rowOf(document.activeElement));
  const next = now < 0 ? placeOfResult() ?? (step > 0 ? 0 : links.length - 1) : now + step;
  links[Math.max(0, Math.min(links.length - 1, next))]?.focus();
}

/** The index of the row that was just changed, or of its successor if it is gone. */
function placeOfResult(): number | undefined {
  const name = document.querySelector("[data-row]")?.getAttribute("data-row");
  if (!name) return undefined;
  const { compare } = new Intl.Collator("en", { numeric: true });
  // Folders come first.
  return boxes().filter(({ value }) =>
    value.endsWith("/") === name.endsWith("/") ? compare(value, name) < 0 : value.endsWith("/")
  ).length;
}

/** Gives an order for the selected rows, or for the one with the focus. */
function give(order: string): void {
  const box = rowOf(document.activeElement)?.querySelector("input[form=picked]");
  if (picked.size === 0 && box instanceof HTMLInputElement) box.click();
  const button = form()?.querySelector(`[data-order=${order}]`);
  if (picked.size > 0 && button instanceof HTMLButtonElement) button.click();
}

/** Renames the row with the focus, or the selected one. Several can only be moved. */
function rename(): void {
  if (picked.size > 1 || form()?.querySelector("[data-order=move]") === null) return give("move");
  const box = rowOf(document.activeElement)?.querySelector("input[form=picked]") ??
    boxes().find(({ checked }) => checked);
  if (box instanceof HTMLInputElement) renameRow(box);
}

const dragType = "application/x-skyring-names";
let dragged: string[] = [];
const nameOf = (row: Element | null) =>
  row?.querySelector("input[name=pick]")?.getAttribute("value") ?? undefined;
/** The folder under the pointer, if it can take the rows. */
function targetOf(
  { target, dataTransfer }: DragEvent,
): { place: Element; folder: string } | undefined {
  if (!(target instanceof Element) || !dataTransfer?.types.includes(dragType)) return undefined;
  const place = target.closest("[data-folder]") ?? rowOf(target);
  const folder = place?.getAttribute("data-folder") ?? nameOf(place);
  const takes = folder !== undefined && /^$|\/$/.test(folder) && dragged.length > 0 &&
    !dragged.includes(folder);
  return place !== null && takes ? { place, folder } : undefined;
}
function markTarget(place?: Element): void {
  document.querySelector(".is-target")?.classList.remove("is-target");
  place?.classList.add("is-target");
}

function handleKey(event: KeyboardEvent): void {
  if (form() === null || event.ctrlKey || event.metaKey || event.altKey) return;
  const at = event.target instanceof Element ? event.target : null;
  const types = at?.matches("input:not([type=checkbox]), textarea, select") === true;
  if (types || document.querySelector("dialog[open], :popover-open") !== null) return;
  const isInList = rowOf(document.activeElement) !== null;
  const grid = document.getElementById("photos");
  const columns = grid ? getComputedStyle(grid).gridTemplateColumns.split(" ").length : 1;
  if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    go(event.key === "ArrowDown" ? columns : -columns);
  } else if (grid && isInList && (event.key === "ArrowRight" || event.key === "ArrowLeft")) {
    go(event.key === "ArrowRight" ? 1 : -1);
  } else if (event.key === "F2") rename();
  else if (event.key === "Delete") give("delete");
  else if (event.key === " " && isInList && at?.matches("a")) {
    const box = rowOf(at)?.querySelector("input[form=picked]");
    if (box instanceof HTMLInputElement) box.click();
  } else return;
  event.preventDefault();
}

/** Dragging rows onto a folder moves them. */
function startDragging(): void {
  document.addEventListener("dragstart", ({ target, dataTransfer }) => {
    const name = nameOf(rowOf(target instanceof Element ? target : null));
    if (
      name === undefined || dataTransfer === null || form()?.hasAttribute("data-moves") !== true
    ) return;
    dragged = picked.has(name) ? [...picked] : [name];
    dataTransfer.setData(dragType, "1");
  });
  document.addEventListener("dragover", (event) => {
    const found = targetOf(event);
    markTarget(found?.place);
    if (found !== undefined) event.preventDefault();
  });
  document.addEventListener("dragend", () => {
    dragged = [];
    markTarget();
  });
  document.addEventListener("drop", (event) => {
    const found = targetOf(event);
    if (found === undefined) return;
    event.preventDefault();
    const list = form();
    if (list === null) return;
    const context = [...new FormData(list)].filter(([name]) => /^(_|folder$|search$)/.test(name));
    // An unticked row is dragged alone.
    const isPicked = dragged.every((name) => picked.has(name));
    const rows = isPicked ? pickedFields() : dragged.map((name) => ["pick", name]);
    const order = Object.assign(document.createElement("form"), {
      method: "post",
      action: list.dataset["moves"],
      hidden: true,
    });
    for (
      const [name, value] of [...context, ...rows, ["into", found.folder]]
    ) {
      order.append(Object.assign(document.createElement("input"), { type: "hidden", name, value }));
    }
    document.body.append(order);
    order.requestSubmit();
  });
}
