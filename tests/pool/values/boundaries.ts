// The boundary values that a field is tried with. They follow from an ordinary value of the field.

/** An ordinary value of a field. */
export type Example = string | number;

export interface Boundary {
  /** A number is given as text. */
  readonly value: string;
  /** The unusual characters in a text. */
  readonly inserted?: string;
}

/** `1e999` is valid JSON, and is parsed as Infinity. */
const numbers = [
  "-1",
  "0",
  "0.4",
  "4294967296",
  "8640000000000000",
  "9007199254740991",
  "1800000000000000000",
  "1e999",
];

const dates = ["0000-01-01T00:00:00Z", "9999-12-31T23:00:00-01:00", "+275760-09-13T00:00:00Z"];

/** These are put at the start of the example's last path segment, together and one by one. */
export const characters = {
  /** The last code point, and one that XML forbids. */
  noncharacters: "\u{10ffff}\uffff",
  markup: `=<&"']]>%,\\?#`,
  controls: "\0\x01\r\n",
  surrogate: "\ud800",
  long: "\xe9".repeat(400),
} as const;

const singles = Object.values(characters);
/** Longest first, since a mix that is accepted makes its parts redundant. */
const insertions = [...[5, 4, 3, 2].map((count) => singles.slice(0, count).join("")), ...singles];

/** The values to try in place of an example. */
export function boundariesOf(example: Example): Boundary[] {
  const plain = (values: readonly string[]) => values.map((value) => ({ value }));
  if (typeof example === "number") return plain(numbers);
  if (/^\d{4}-\d\d-\d\dT/.test(example)) return plain(dates);
  const [, unit] = /^\d+([a-zA-Z]{0,3})$/.exec(example) ?? [];
  if (unit === "") return plain(numbers);
  if (unit !== undefined) return plain([...numbers, `0${unit}`, `99999999${unit}`]);
  const texts = insertions.map((inserted) => ({
    value: withInserted(example, inserted),
    inserted,
  }));
  return [...plain(["", "__proto__"]), ...texts];
}

/** `a/b/` with `x` gives `a/xb/`. */
export function withInserted(example: string, text: string): string {
  const at = example.replace(/\/$/, "").lastIndexOf("/") + 1;
  return example.slice(0, at) + text + example.slice(at);
}
