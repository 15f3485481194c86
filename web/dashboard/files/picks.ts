// The selection in a list of files or in the trash. It lasts while the user pages through that
// list, and never grows by itself: a row that arrives later is not selected.

import { all, closest } from "../page/elements.ts";
import { on } from "../page/events.ts";

/** "Select all" in a long list. The node finds the rows that no page has shown. */
interface Everything {
  /** The pool's time when the list was read. */
  readonly asOf: string;
  /** The rows that are not selected. */
  readonly except: Set<string>;
  /** The rows that were ticked afterwards. They may have arrived after `asOf`. */
  readonly added: Set<string>;
  /** A search does not know how many results its other pages have. */
  count: number | undefined;
}

/** More names might not fit into the address of the folder picker. */
const namedMax = 100;

const names = new Set<string>();
let everything: Everything | undefined;
/** The row that was clicked last, at which a range begins. */
let anchor: string | undefined;

/** The selected rows that a page has shown. */
export const picked: ReadonlySet<string> = names;

const allBox = (): HTMLInputElement | null => document.querySelector("#pick-all");
const hasPages = () => document.querySelector("[data-pages] a, a[rel=prev], a[rel=next]") !== null;
const isLong = () => hasPages() || rowBoxes().length > namedMax;

/** The form of the actions for a selection. */
export function pickForm(): HTMLFormElement | null {
  return document.querySelector("form#picked");
}

/** The boxes of the rows on this page. */
export function rowBoxes(): HTMLInputElement[] {
  return all(".pick [name=pick]");
}

/** The selection as the fields of a form. */
export function pickedFields(): string[][] {
  const picks = [...everything?.added ?? names].map((name) => ["pick", name]);
  if (everything === undefined) return picks;
  const spared = [...everything.except].map((name) => ["except", name]);
  return [...picks, ["all", allBox()?.value ?? ""], ["asOf", everything.asOf], ...spared];
}

/** Starts to follow the boxes. */
export function startPicks(): void {
  document.addEventListener("click", (event) => {
    const box = closest<HTMLInputElement>(event, "input[form=picked]");
    if (closest(event, "[data-unpick]")) clear();
    else if (box === null) return;
    else if (box === allBox()) tickAll(box);
    else {
      for (const name of event.shiftKey ? rangeTo(box.value) : [box.value]) tick(name, box.checked);
      anchor = box.value;
    }
    show();
  });
  document.addEventListener("formdata", ({ target, formData }: FormDataEvent) => {
    if (target !== pickForm()) return;
    for (const name of ["pick", "all", "asOf"]) formData.delete(name);
    for (const [name = "", value = ""] of pickedFields()) formData.append(name, value);
  }, true);
  on("rows", () => {
    takeInPage();
    show();
  });
  followPages();
  // After Back from another site, the browser restores the boxes and not this script's memory.
  addEventListener("pageshow", () => {
    for (const box of rowBoxes()) if (box.checked) names.add(box.value);
    show();
  });
}

function clear(): void {
  names.clear();
  everything = anchor = undefined;
}

function tickAll({ checked, name }: HTMLInputElement): void {
  // A box without a name stands only for its page.
  if (name !== "") clear();
  for (const { value } of rowBoxes()) tick(value, checked);
  if (!checked || name === "" || !isLong()) return;
  everything = { asOf: "", except: new Set(), added: new Set(), count: undefined };
  takeInPage();
}

/** Extends "Select all" to the rows and the count that the page now shows. */
function takeInPage(): void {
  if (everything === undefined) return;
  const [{ except }, rows] = [everything, allBox()?.dataset["rows"]];
  for (const { value } of rowBoxes()) if (!except.has(value)) names.add(value);
  const asOf = document.querySelector<HTMLInputElement>("[name=asOf]")?.value ?? "";
  everything = { ...everything, asOf, count: rows ? Number(rows) - except.size : undefined };
}

function tick(name: string, isTicked: boolean): void {
  if (names.has(name) === isTicked) return;
  if (isTicked) names.add(name);
  else names.delete(name);
  if (everything === undefined) return;
  const { added, except } = everything;
  (isTicked ? added : except).add(name);
  (isTicked ? except : added).delete(name);
  if (everything.count !== undefined) everything.count += isTicked ? 1 : -1;
}

/** The rows from the one that was clicked last to this one. */
function rangeTo(name: string): string[] {
  const shown = rowBoxes().map(({ value }) => value);
  const [from, to] = [shown.indexOf(anchor ?? name), shown.indexOf(name)];
  return from < 0 ? [name] : shown.slice(Math.min(from, to), Math.max(from, to) + 1);
}

/** Identifies the list, whatever its page, order and view. */
function listKey(): string {
  const query = new URLSearchParams(location.search);
  return JSON.stringify([location.pathname, query.get("prefix") ?? "", query.get("q") ?? ""]);
}

/** Keeps the selection within its list, and brings it back after Back. */
function followPages(): void {
  let [list, isLeaving] = [listKey(), false];
  let left: { list: string; names: string[]; everything: Everything | undefined } | undefined;
  let isNext = false;
  on("leave", () => {
    [isLeaving, isNext] = [true, names.size > 0];
    if (isNext || left?.list === list) left = { list, names: [...names], everything };
    clear();
  });
  on("page", ({ isReturn }) => {
    [list, isLeaving] = [listKey(), false];
    if (left?.list !== list || !(isNext || isReturn)) return;
    for (const name of left.names) names.add(name);
    everything = left.everything;
    takeInPage();
    forgetMissing();
    show();
  });
  on("accepted", () => {
    // The names may be gone.
    left = undefined;
    clear();
  });
  document.addEventListener("htmx:after:swap", () => {
    if (isLeaving) return;
    for (const { value } of rowBoxes()) if (!names.has(value)) everything?.except.add(value);
    forgetMissing();
    show();
  });
}

/** In a list with several pages, a missing row may only have moved to another one. */
function forgetMissing(): void {
  if (isLong() || pickForm() === null) return;
  const shown = new Set(rowBoxes().map(({ value }) => value));
  for (const name of names) if (!shown.has(name)) names.delete(name);
  everything = undefined;
}

function show(): void {
  const folders = [...everything?.except ?? []].filter((name) => name.endsWith("/"));
  const boxes = rowBoxes();
  for (const box of boxes) {
    // A search also lists the files of a folder. They are spared with it, and cannot be ticked.
    box.disabled = folders.some((one) => one !== box.value && box.value.startsWith(one));
    box.checked = names.has(box.value) && !box.disabled;
    box.closest("tr, li")?.classList.toggle("is-picked", box.checked);
  }
  pickForm()?.classList.toggle("has-picks", names.size > 0 || everything !== undefined);
  const [says, head] = [document.querySelector("[data-picked]"), allBox()];
  if (says === null || head === null) return;
  const here = boxes.filter(({ checked }) => checked).length;
  const isWhole = head.name === "" || !hasPages() || everything?.except.size === 0;
  head.checked = here > 0 && here === boxes.length && isWhole;
  head.indeterminate = !head.checked && names.size > 0;
  const words = `${countWords(here)}:`;
  if (says.textContent !== words) says.textContent = words;
}

function countWords(here: number): string {
  const count = everything === undefined ? names.size : everything.count;
  if (count === undefined) {
    const spared = everything?.except.size;
    return `All results${spared ? ` except ${spared}` : ""} selected`;
  }
  const others = count > here ? `, ${(count - here).toLocaleString("en")} on other pages` : "";
  return `${count.toLocaleString("en")} selected${others}`;
}
