// Buttons that copy the text in their `data-copy`. They are hidden until a script can serve them.

import { all, closest } from "./elements.ts";

/** Lets these buttons copy, including those that are added later. */
export function startCopyButtons(): void {
  document.addEventListener("click", (event) => {
    const button = closest(event, "[data-copy]");
    if (button !== null) void copyText(button);
  });
  for (const button of all("button[data-copy]")) button.hidden = false;
}

async function copyText(button: HTMLElement): Promise<void> {
  const label = button.textContent;
  try {
    await navigator.clipboard.writeText(button.dataset["copy"] ?? "");
    button.textContent = "Copied";
  } catch {
    // Without permission, or over plain HTTP, only selected text can be copied.
    const place = button.parentElement?.querySelector("input, code");
    if (place instanceof HTMLInputElement) place.select();
    else if (place) getSelection()?.selectAllChildren(place);
    button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
  }
  setTimeout(() => button.textContent = label, 1_500);
}
