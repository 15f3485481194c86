// A listing of several pages misses a file that is renamed to a page that it has already read. One
// rename cannot hide a file from two listings.

/** Returns the later of two listings, plus the files whose name and ID only the earlier one has. */
export function joinListings<File extends { readonly name: string }>(
  { earlier, later }: Readonly<Record<"earlier" | "later", readonly File[]>>,
  idOf: (file: File) => string | undefined,
): File[] {
  const [names, ids] = [new Set(later.map(({ name }) => name)), new Set(later.map(idOf))];
  return [...later, ...earlier.filter((file) => !names.has(file.name) && !ids.has(idOf(file)))];
}
