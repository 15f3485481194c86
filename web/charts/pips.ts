// Copies as small bars, one for each wanted copy, filled from the left.

/** `copies` of `wanted`, both whole numbers. The last `need` have the colour of risk. */
export function pips(copies: number, wanted: number, need = 1): string {
  const width = wanted * 5 - 1;
  const fill = copies <= need && wanted > 1 ? "p-risk" : "p-held";
  const boxes = Array.from({ length: wanted }, (_, index) => {
    const x = index * 5;
    return index < copies
      ? `<path class="${fill}" d="M${x} 0h4v12h-4z"/>`
      : `<path class="p-open" d="M${x + .5} .5h3v11h-3z"/>`;
  });
  return `<svg class="pips" viewBox="0 0 ${width} 12" width="${width}" height="12" ` +
    `aria-hidden="true">${boxes.join("")}</svg>`;
}
