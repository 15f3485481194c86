// Keeps the unsaved text of an editor, and puts it back when that editor is shown again. No other
// input is kept: a restored setting would look like the stored one, and be saved along unseen.
//
// An editor is a text area with `data-draft`, a JSON list of the names that its subject has. A
// draft ends when the node accepts the form, when the user cancels it, and at logout.

import { button, closest, make } from "../page/elements.ts";
import { on, onLogout } from "../page/events.ts";
import { type Draft, DraftStore } from "./draft_store.ts";

/** With them, the node detects a conflict as it does for a page that stayed open. */
const basisFields = "[type=hidden]:is([name=cid], [name=_shown])";

const editorIn = (place: ParentNode | null) =>
  place?.querySelector<HTMLTextAreaElement>("textarea[data-draft]") ?? undefined;
const subjectOf = (editor: HTMLElement): string[] => JSON.parse(editor.dataset["draft"] ?? "[]");
const basisOf = ({ form }: HTMLTextAreaElement) => [
  ...form?.querySelectorAll<HTMLInputElement>(basisFields) ?? [],
];

/** Starts to keep drafts for the user of this document. */
export function startDrafts(): void {
  const store = new DraftStore(document.body.dataset["user"] ?? "");
  /** After a refusal, the text that the page came with is unsaved too. */
  let isRefused = false;

  function open(): void {
    const editor = editorIn(document);
    const draft = editor && store.get(subjectOf(editor));
    if (editor === undefined || draft === undefined || isRefused) return;
    if (draft.text === editor.value) end(editor.form);
    else restore(editor, { draft, onDiscard: () => end(editor.form) });
  }

  function keep(event: Event): void {
    const editor = closest<HTMLTextAreaElement>(event, "textarea[data-draft]");
    if (editor === null) return;
    const [subject, text] = [subjectOf(editor), editor.value];
    if (!isRefused && text === editor.defaultValue) return store.delete(subject);
    // A refusal renews the basis. A draft keeps its own, or a reload would hide the conflict.
    const basis = store.get(subject)?.basis ??
      Object.fromEntries(basisOf(editor).map(({ name, value }) => [name, value]));
    store.set({ subject, text, basis });
  }

  function end(form: HTMLFormElement | null): void {
    const editor = editorIn(form);
    if (editor !== undefined) store.delete(subjectOf(editor));
  }

  document.addEventListener("input", keep);
  document.addEventListener("click", (event) => {
    if (closest(event, "a")?.textContent?.trim() === "Cancel") end(closest(event, "form"));
  });
  on("accepted", end);
  on("page", ({ isRefusal }) => {
    store.resume();
    isRefused = isRefusal;
    open();
  });
  onLogout(() => store.logOut());
  for (const name of ["pagehide", "pageshow", "storage"]) {
    addEventListener(name, () => store.save());
  }
  // A phone may discard a hidden page without any further event.
  document.addEventListener("visibilitychange", () => store.save());
  addEventListener("beforeunload", (event) => {
    const [isSaved, editor] = [store.save(), editorIn(document)];
    if (!isSaved || editor && store.get(subjectOf(editor))) event.preventDefault();
  });
  open();
}

/** Fills an editor, and says so above it. */
function restore(
  editor: HTMLTextAreaElement,
  { draft, onDiscard }: { readonly draft: Draft; readonly onDiscard: () => void },
): void {
  const current = basisOf(editor).map((field) => [field, field.value] as const);
  editor.value = draft.text;
  for (const [field, value] of current) field.value = draft.basis[field.name] ?? value;
  const notice = make(
    "div",
    { className: "notice draft-notice" },
    make("p", {}, "Your unsaved text was restored."),
    button("Discard it", () => {
      onDiscard();
      editor.value = editor.defaultValue;
      for (const [field, value] of current) field.value = value;
      notice.remove();
      editor.focus();
    }),
  );
  notice.setAttribute("role", "status");
  editor.form?.before(notice);
}
