// The file index of 0.7.0 has names in lower case instead of case-folded.

/** The version of that index. */
export const lowercasedIndexVersion = 3;

/** A name as 0.7.0 indexed it. SQLite needs the exact text to delete its trigrams. */
export function lowercasedSearchText(name: string): string {
  return `${name.toLowerCase().normalize("NFD").replace(/\p{M}+/gu, "")}//`;
}
