// Keys, selection and dragging for the list of files. The list is replaced by polls, so this
// remembers which names are selected and which row has the focus, and never their places.

import { on } from "../page/events.ts";
import { renameRow } from "./row_menu.ts";

const picked: Set<string> = new Set();
const form = () => {
  const found = document.getElementById("picked");
  return found instanceof HTMLFormElement ? found : null;
};
const boxes = () => [...document.querySelectorAll<HTMLInputElement>(".pick [name=pick]")];
const allBox = (): HTMLInputElement | null => document.querySelector("#pick-all");
/** "Select all" also stands for the rows of other pages. */
let isAll = false;
/** The rows that were unticked after "Select all". */
const except: Set<string> = new Set();
/** The row that was clicked last, at which a range begins. */
let anchor: string | undefined;

/** Starts the keys, the selection and dragging. */
export function startSelection(): void {
  document.addEventListener("click", ({ target: box, shiftKey }) => {
    if (!(box instanceof HTMLInputElement) || box.getAttribute("form") !== "picked") return;
    if (box === allBox()) {
      isAll = box.checked;
      picked.clear();
      except.clear();
    } else {
      for (const name of shiftKey ? rangeTo(box.value) : [box.value]) tick(name, box.checked);
      anchor = box.value;
    }
    show();
  });
  document.addEventListener("formdata", ({ target, formData }: FormDataEvent) => {
    if (target !== form()) return;
    for (const [name, value] of isAll ? fieldsOfAll() : []) {
      if (name === "except") formData.append(name, value);
      else formData.set(name, value);
    }
  }, true);
  document.addEventListener("htmx:after:swap", () => {
    // Files that are gone or on another page are not selected any more.
    const shown = new Set(boxes().map(({ value }) => value));
    for (const name of picked) if (!shown.has(name)) picked.delete(name);
    show();
  });
  on("rows", () => isAll && show());
  keepAcrossPages();
  addEventListener("keydown", handleKey);
  startDragging();
  // After Back from another site, the browser restores the boxes and not this script's memory.
  addEventListener("pageshow", () => {
    isAll = allBox()?.checked === true || except.size > 0;
    for (const box of boxes()) if (box.checked) picked.add(box.value);
    show();
  });
}

function tick(name: string, isTicked: boolean): void {
  if (isTicked) picked.add(name);
  else picked.delete(name);
  if (isTicked) except.delete(name);
  else if (isAll) except.add(name);
  // With no row ticked, nothing on the page would show that other pages are still selected.
  if (picked.size === 0) {
    isAll = false;
    except.clear();
  }
}

/** The rows from the one that was clicked last to this one. */
function rangeTo(name: string): string[] {
  const names = boxes().map(({ value }) => value);
  const [from, to] = [names.indexOf(anchor ?? name), names.indexOf(name)];
  return from < 0 ? [name] : names.slice(Math.min(from, to), Math.max(from, to) + 1);
}

/** The fields for "Select all"; none if its box stands only for the rows shown. */
function fieldsOfAll(): [string, string][] {
  const all = allBox();
  if (!all?.name) return [];
  return [["all", all.value], ...[...except].map((name): [string, string] => ["except", name])];
}

/** Brings the last selection back after Back, and after an action on it was refused. */
function keepAcrossPages(): void {
  let address = location.href;
  let left: { address: string; isAll: boolean; names: string[]; except: string[] } | undefined;
  on("leave", () => {
    if (picked.size > 0 || left?.address === address) {
      left = { address, isAll, names: [...picked], except: [...except] };
    }
    isAll = false;
    anchor = undefined;
    picked.clear();
    except.clear();
  });
  on("page", ({ isRefusal, isReturn }) => {
    address = location.href;
    if (left?.address !== address || !(isRefusal || isReturn)) return;
    const names = new Set(left.names);
    isAll = left.isAll;
    for (const name of left.except) except.add(name);
    for (const { value } of boxes()) if (names.has(value)) picked.add(value);
    show();
  });
  on("accepted", () => {
    // The names may be gone, and "Select all" would stand for other files.
    left = undefined;
    address = "";
  });
}

function show(): void {
  const folders = [...except].filter((name) => name.endsWith("/"));
  for (const box of boxes()) {
    if (isAll && !except.has(box.value)) picked.add(box.value);
    // A search also lists the files of a folder. They are spared with it, and cannot be ticked.
    box.disabled = folders.some((one) => one !== box.value && box.value.startsWith(one));
    if (box.disabled) picked.delete(box.value);
    box.checked = picked.has(box.value);
    box.closest("tr, li")?.classList.toggle("is-picked", box.checked);
  }
  const [says, all] = [document.querySelector("[data-picked]"), allBox()];
  if (says === null || all === null) return;
  all.checked = isAll && except.size === 0;
  all.indeterminate = !all.checked && picked.size > 0;
  // A search does not know how many results its other pages have.
  const rows = isAll ? all.dataset["rows"] : undefined;
  const spared = boxes().filter(({ disabled, value }) => disabled && !except.has(value));
  const count = rows ? Number(rows) - except.size - spared.length : picked.size;
  const words = rows === ""
    ? `All results${except.size > 0 ? ` except ${except.size}` : ""} selected:`
    : `${count.toLocaleString("en")} selected:`;
  if (says.textContent !== words) says.textContent = words;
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
    const all = isAll && dragged.every((name) => picked.has(name)) ? fieldsOfAll() : [];
    const rows = all.length > 0 ? all : dragged.map((name) => ["pick", name]);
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
