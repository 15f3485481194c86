// An address as a QR code, which a phone's camera opens. It is dark on white in both themes, since
// many readers take nothing else.

import { encode } from "uqr";

/** The quiet zone that ISO/IEC 18004 asks for, in modules. */
const border = 4;

/** A longer address gives a code that is too fine for a camera. */
export const qrCharactersMax = 600;

/** The picture as SVG. */
export function qrCode(address: string, subject: "link" | "setup key" = "link"): string {
  const { size, data } = encode(address, { ecc: "M", border });
  const runs = data.flatMap((row, y) =>
    [...row.map(Number).join("").matchAll(/1+/g)]
      .map(({ index, 0: { length } }) => `M${index} ${y}h${length}v1h-${length}z`)
  );
  return `<svg class="qr" viewBox="0 0 ${size} ${size}" role="img" aria-label="The ${subject} ` +
    `as a QR code" shape-rendering="crispEdges"><path fill="#fff" d="M0 0h${size}v${size}H0z"/>` +
    `<path fill="#000" d="${runs.join("")}"/></svg>`;
}
