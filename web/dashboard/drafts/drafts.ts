// Keeps what the user types into any form that posts, and puts it back when that form is shown
// again. A draft ends when the node accepts the form, when the user cancels it, and at logout.

import { all, button, closest, make } from "../page/elements.ts";
import { on, onLogout } from "../page/events.ts";
import { onHtmx } from "../page/htmx.ts";
import { type Draft, DraftStore } from "./draft_store.ts";
import { applyDraft, draftOf, editedFields, keyOf, reveal } from "./form_input.ts";

/** A popover is gone with any click beside it, which is how the user cancels it. */
const keptForms = "form[method=post]:not([popover])";

/** A form of the shown page. */
interface Tracked {
  readonly key: string;
  /** Whether the node has refused it. Its fields then came with text that is not saved. */
  readonly isRefused: boolean;
  /** Takes a restored draft and its notice out of the form. */
  undo?: () => void;
}

/** Starts to keep drafts for the user of this document. */
export function startDrafts(): void {
  const store = new DraftStore(document.body.dataset["user"] ?? "");
  const tracked = new WeakMap<Element, Tracked>();
  let sentKey: string | undefined;
  /** The other forms at a submission, with their secrets. Only the page that follows gets them. */
  const carried = new Map<string, Draft>();

  function track(isRefusal: boolean): void {
    for (const form of all<HTMLFormElement>(keptForms)) {
      if (tracked.has(form)) continue;
      // A confirmation sends the refused form's input again, so it ends that form's draft.
      const confirms = isRefusal && form.querySelector("[type=hidden][name=_consent]") !== null;
      const key = (confirms ? sentKey : undefined) ?? keyOf(form);
      const own: Tracked = { key, isRefused: isRefusal && key === sentKey };
      tracked.set(form, own);
      const draft = carried.get(key) ?? store.get(key);
      if (draft === undefined || own.isRefused) continue;
      if (editedFields(form, draft).length === 0) store.set(key, undefined);
      else own.undo = restore(form, { draft, onDiscard: () => discard(form) });
    }
  }

  function keep(event: Event): void {
    const form = closest<HTMLFormElement>(event, keptForms);
    const own = form && tracked.get(form);
    if (!own) return;
    const draft = draftOf(form);
    const earlier = store.get(own.key);
    // A refusal renews the basis. A draft keeps its own, or a reload would hide the conflict.
    if (own.isRefused) store.set(own.key, { ...draft, basis: (earlier ?? draft).basis });
    else if (editedFields(form, draft).length > 0) store.set(own.key, draft);
    else if (earlier !== undefined) store.set(own.key, undefined);
  }

  function end(form: Element): void {
    const key = tracked.get(form)?.key;
    if (key !== undefined) store.set(key, undefined);
  }

  function discard(form: Element): void {
    end(form);
    tracked.get(form)?.undo?.();
  }

  document.addEventListener("input", keep);
  document.addEventListener("submit", ({ target }) => {
    sentKey = tracked.get(target as Element)?.key;
    carried.clear();
    for (const form of all<HTMLFormElement>(keptForms)) {
      const key = tracked.get(form)?.key;
      if (key === undefined || key === sentKey || draftOf(form).omitted.length === 0) continue;
      carried.set(key, draftOf(form, { withSecrets: true }));
    }
  }, true);
  document.addEventListener("click", (event) => {
    const form = closest(event, keptForms);
    if (form && closest(event, "a")?.textContent?.trim() === "Cancel") discard(form);
  });
  on("accepted", end);
  onHtmx("after:request", ({ sourceElement, request, response }) => {
    if (request?.method === "POST" && response?.raw.ok) end(sourceElement);
  });
  onHtmx("after:swap", ({ response }) => response && track(response.status >= 400));
  on("page", ({ isRefusal }) => {
    store.resume();
    track(isRefusal);
    carried.clear();
  });
  onLogout(() => {
    store.logOut();
    carried.clear();
  });
  for (const name of ["pagehide", "pageshow", "storage"]) {
    addEventListener(name, () => store.save());
  }
  // A phone may discard a hidden page without any further event.
  document.addEventListener("visibilitychange", () => store.save());
  addEventListener("beforeunload", (event) => store.save() || event.preventDefault());
  track(false);
}

/** Fills a form, and says so above it. @returns a function that undoes both */
function restore(
  form: HTMLFormElement,
  { draft, onDiscard }: { readonly draft: Draft; readonly onDiscard: () => void },
): () => void {
  const edited = editedFields(form, draft);
  edited.forEach(reveal);
  const undo = applyDraft(form, draft);
  const advice = draft.omitted.length > 0 ? " Enter the password or secret again." : "";
  const notice = make(
    "div",
    { className: "notice draft-notice" },
    make("p", {}, `Your unsaved input was restored.${advice}`),
    button("Discard it", () => {
      onDiscard();
      edited[0]?.focus();
    }),
  );
  notice.setAttribute("role", "status");
  const sheetBody = form.querySelector(".sheet-body");
  if (sheetBody) sheetBody.prepend(notice);
  else form.before(notice);
  return () => {
    undo();
    notice.remove();
  };
}
