// The panel of uploads, which stays on all pages, and its lines.

import { button, make } from "../page/elements.ts";
import type { Line, Upload } from "./uploads.ts";

/** The panel. */
export function panel(): HTMLElement {
  return document.getElementById("uploads") as HTMLElement;
}

/** A button for a line. */
export function bareButton(label: string, run: () => void): HTMLButtonElement {
  return button(label, run, "btn btn-bare");
}

export const lineOf = (upload: Upload) => upload.line ??= createLine(upload.name);

/** A line with a title, words, a bar and a place for buttons. */
export function createLine(name: string): Line {
  const element = make("div", { className: "up" });
  const title = make("span", { className: "clip", title: name, textContent: name });
  const says = make("span", { className: "soft" });
  const acts = make("span", { className: "up-acts" });
  const bar = make("progress", { max: 100, value: 0 });
  bar.setAttribute("aria-label", name);
  element.append(title, says, bar, acts);
  return { row: element, title, says, bar, acts };
}

/** Sets the words of an upload's line. */
export function say(upload: Upload, words: string): void {
  lineOf(upload).says.textContent = words;
}

/** Adds the way to the page that frees space, and releases holds. */
export function offerSpace({ line }: Upload): void {
  line?.acts.append(make("a", { href: "/ui/space", className: "btn btn-bare" }, "Free up space…"));
}

/** Makes the title a link to the stored file. */
export function link(upload: Upload): void {
  const href = `/ui/file?name=${encodeURIComponent(upload.name.normalize("NFC"))}`;
  const open = make("a", { href, title: upload.name, textContent: upload.name });
  lineOf(upload).title.replaceChildren(open);
}
