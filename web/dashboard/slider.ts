// Keeps a slider over sizes and the field beside it the same. The form sends only the field.

/** Close enough to find the nearest step; the node reads the exact size. */
const roughBytes = (text: string) => {
  const unit = /[kmgtp]/.exec(text.toLowerCase())?.[0] ?? " ";
  return parseFloat(text) * 1_000 ** " kmgtp".indexOf(unit);
};

/** Connects every such slider with its field. */
export function startSliders(): void {
  document.addEventListener("input", ({ target }) => {
    if (!(target instanceof HTMLInputElement)) return;
    const slider = target.form?.querySelector("[data-sizes]");
    const field = target.form?.elements.namedItem("size");
    if (!(slider instanceof HTMLInputElement && field instanceof HTMLInputElement)) return;
    const sizes = (slider.dataset["sizes"] ?? "").split(",");
    const typed = roughBytes(field.value);
    if (target === slider) field.value = sizes[slider.valueAsNumber] ?? "";
    else slider.valueAsNumber = sizes.findLastIndex((size) => roughBytes(size) <= typed);
    slider.ariaValueText = field.value;
  }, { capture: true });
}
