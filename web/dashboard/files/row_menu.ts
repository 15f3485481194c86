// The menu of a row, and renaming in place. Both are forms of the row's own page (row_menu.tsx).
// They are shown as popovers outside the list, so that a poll cannot remove them.

import { visit } from "../navigation/visit.ts";
import { parsePage } from "../page/elements.ts";
import { on } from "../page/events.ts";

let requests = 0;
/** Moves the last popover to its row. A phone's keyboard resizes too, so it must stay open. */
let place = () => {};

/** Makes the link at the end of each row open its menu. */
export function startRowMenus(): void {
  addEventListener("resize", () => place());
  document.addEventListener("click", (event) => {
    const link = event.target instanceof Element ? event.target.closest(".row-more") : null;
    const row = link?.closest("tr");
    if (!(link instanceof HTMLAnchorElement) || !row || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    open(link.href, row, "row-menu");
  });
  on("leave", () => {
    requests++;
    place = () => {};
  });
}

async function open(address: string, row: Element, id: "row-menu" | "row-rename"): Promise<void> {
  const request = ++requests;
  const html = await fetch(address).then((answer) => answer.text()).catch(() => "");
  if (request !== requests) return;
  const page = parsePage(html);
  // That page explains why, for example that the login has expired.
  if (page.getElementById("row-menu") === null) {
    return await visit(new URL(address, location.href), { kind: "link" });
  }
  // Their forms return to this list, which also shows a refusal.
  const here = document.querySelector("#picked [name=_page]")?.getAttribute("value") ?? "";
  for (const field of page.querySelectorAll("[name=_page]")) field.setAttribute("value", here);
  const [menu, rename] = [page.getElementById("row-menu"), page.getElementById("row-rename")];
  menu?.querySelector("[href='#row-rename']")?.addEventListener("click", (event) => {
    event.preventDefault();
    showRename(rename, row);
  });
  if (id === "row-rename") showRename(rename, row);
  else showMenu(menu, row);
}

function show(
  form: HTMLElement,
  placeOf: (own: DOMRect) => { x: number; y: number; height?: number },
): void {
  document.querySelector(".row-popover")?.remove();
  form.popover = "auto";
  form.classList.add("row-popover");
  document.getElementById("main")?.append(form);
  form.showPopover();
  place = () => {
    const { x, y, height = 0 } = placeOf(form.getBoundingClientRect());
    form.style.setProperty("--x", `${x + scrollX}px`);
    form.style.setProperty("--y", `${y + scrollY}px`);
    form.style.minHeight = `${height}px`;
  };
  place();
}

function showMenu(menu: HTMLElement | null, row: Element): void {
  if (menu === null) return;
  show(menu, ({ width, height }) => {
    const { right, top, bottom } = row.getBoundingClientRect();
    const isAbove = bottom + height > innerHeight && top > height;
    return { x: right - width, y: isAbove ? top - height : bottom };
  });
  const items = [...menu.querySelectorAll("a, button")] as HTMLElement[];
  items[0]?.focus();
  menu.addEventListener("keydown", (event) => {
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    if (step === 0) return;
    event.preventDefault();
    const index = items.findIndex((item) => item === document.activeElement);
    items.at((index + step) % items.length)?.focus();
  });
  // A download leaves the page as it is.
  menu.addEventListener("click", () => setTimeout(() => menu.isConnected && menu.hidePopover()));
}

function showRename(form: HTMLElement | null, row: Element): void {
  const field = form?.querySelector("[name=as]");
  const link = row.querySelector(".name a, :scope > a");
  if (!form || !(field instanceof HTMLInputElement) || !(link instanceof HTMLElement)) return;
  // Escape returns the focus to the element that had it.
  link.focus();
  show(form, ({ width }) => {
    const { top, bottom, height } = row.getBoundingClientRect();
    const left = Math.min(link.getBoundingClientRect().left - 12, innerWidth - width - 8);
    // It covers a row of the table, but only the caption of a tile.
    return {
      x: Math.max(0, left),
      ...row.matches("tr") ? { y: top, height } : { y: bottom - 32 },
    };
  });
  const dot = link.matches(".folder") ? -1 : field.value.lastIndexOf(".");
  field.focus();
  field.setSelectionRange(0, dot > 0 ? dot : field.value.length);
}

/** Shows the field that renames the row of this checkbox. */
export function renameRow(box: HTMLInputElement): void {
  const row = box.closest("tr, li");
  if (row === null) return;
  const folder = box.form?.querySelector("[name=folder]")?.getAttribute("value") ?? "";
  open(`/ui/files/menu?${new URLSearchParams({ name: box.value, folder })}`, row, "row-rename");
}
