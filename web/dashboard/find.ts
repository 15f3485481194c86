// Keys of the box that Ctrl-K opens on every page (web/pages/base/find.tsx). htmx fills its list.

import { on } from "./page/events.ts";
import { onHtmx } from "./page/htmx.ts";

/** The words whose results the list shows. */
let listed = "";
/** Enter was pressed before the results for the typed words came. */
let isChosen = false;

/** Makes Ctrl-K open the box. */
export function startFind(): void {
  addEventListener("keydown", (event) => {
    const box = document.getElementById("find");
    if (!(box instanceof HTMLDialogElement)) return;
    isChosen = false;
    if ((event.ctrlKey || event.metaKey) && event.key === "k") {
      if (!box.open) box.showModal();
      box.querySelector("input")?.select();
    } else if (box.open && (event.key === "ArrowDown" || event.key === "ArrowUp")) {
      const stops = [...box.querySelectorAll("input, a")] as HTMLElement[];
      const now = stops.findIndex((stop) => stop === document.activeElement);
      const next = now + (event.key === "ArrowDown" ? 1 : -1);
      stops[Math.max(0, Math.min(stops.length - 1, next))]?.focus();
    } else if (box.open && event.key === "Enter" && document.activeElement?.matches("input")) {
      openFirst(box);
    } else return;
    event.preventDefault();
  });
  onHtmx("after:swap", ({ request, response }, event) => {
    const box = event.target instanceof Element ? event.target.closest("#find") : null;
    if (!(box instanceof HTMLDialogElement)) return;
    // A refused request leaves the list of older words.
    if (!request || response?.status !== 200) return;
    listed = new URL(request.action, document.baseURI).searchParams.get("q") ?? "";
    if (isChosen && box.open) openFirst(box);
  });
  on("leave", () => listed = "");
}

function openFirst(box: HTMLElement): void {
  isChosen = box.querySelector("input")?.value !== listed;
  if (!isChosen) box.querySelector("a")?.click();
}
