// Reads the table of the "Space" page.

/** The bytes in each row, by category: its size, and for the whole pool its size on the disks. */
export function spaceFigures(html: string): Record<string, number[]> {
  return Object.fromEntries(
    [...html.matchAll(/<tr><td><b>(.*?)<\/b>(.*?)<\/tr>/g)].map(([, name, cells]) => [
      name,
      [...cells.matchAll(/<data value="(.*?)"/g)].map(([, bytes]) => Number(bytes)),
    ]),
  );
}
