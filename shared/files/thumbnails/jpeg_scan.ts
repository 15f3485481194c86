// Reads a scan of a progressive JPEG picture that has the first coefficient of each block.
// Source: ITU T.81, G.1.2.1

const codeBitsMax = 16;

/** One of a picture's colour components. */
export interface Component {
  readonly id: number;
  /** Its blocks in one unit. A unit has blocks of all components for one area. */
  readonly across: number;
  readonly down: number;
  readonly stepNumber: number;
  /** Its blocks inside the picture. */
  readonly columns: number;
  readonly rows: number;
  /** The first coefficients, in rows of `stride` blocks. */
  readonly means: Int16Array;
  readonly stride: number;
}

/** A picture: its size in pixels, and in units. */
export interface Frame {
  readonly width: number;
  readonly height: number;
  readonly columns: number;
  readonly rows: number;
  readonly acrossMax: number;
  readonly downMax: number;
  readonly components: readonly Component[];
}

/** Codes of one length are consecutive numbers, and `symbols` is in the order of all codes. */
export interface HuffmanTable {
  readonly symbols: Uint8Array;
  /** By length: the number after the last code, and what to add to a code for its index. */
  readonly ends: Int32Array;
  readonly offsets: Int32Array;
}

/** A scan's header. */
export interface Scan {
  readonly frame: Frame;
  readonly parts: readonly {
    readonly component: Component;
    readonly table: HuffmanTable | undefined;
  }[];
  readonly restartUnits: number;
  /** Whether it adds one bit to each coefficient. */
  readonly isRefinement: boolean;
  readonly shift: number;
}

/** The table whose 16 counts of codes begin at `at`. @throws {RangeError} if it is cut off */
export function huffmanTable(segment: DataView, at: number): HuffmanTable {
  const [ends, offsets] = [new Int32Array(codeBitsMax + 1), new Int32Array(codeBitsMax + 1)];
  let count = 0;
  for (let length = 1, code = 0; length <= codeBitsMax; length++) {
    const more = segment.getUint8(at + length - 1);
    [offsets[length], ends[length]] = [count - code, code + more];
    [count, code] = [count + more, 2 * (code + more)];
  }
  const symbols = new Uint8Array(count).map((_, index) => segment.getUint8(at + 16 + index));
  return { symbols, ends, offsets };
}

/** Fills the `means` of the scan's components. @throws {RangeError} for damaged data */
export function readScan(coded: Uint8Array, scan: Scan): void {
  const { frame, parts, restartUnits, isRefinement, shift } = scan;
  const bits = new CodedBits(coded);
  // A scan of one component has its blocks in rows, not in units.
  const alone = parts.length === 1 ? parts[0]?.component : undefined;
  const { columns, rows } = alone ?? frame;
  const states = parts.map((part) => ({ ...part, previous: 0 }));
  for (let unit = 0; unit < columns * rows; unit++) {
    if (unit > 0 && restartUnits > 0 && unit % restartUnits === 0) {
      bits.restart();
      for (const state of states) state.previous = 0;
    }
    const [x, y] = [unit % columns, Math.floor(unit / columns)];
    for (const state of states) {
      const { means, stride } = state.component;
      const across = alone ? 1 : state.component.across;
      const down = alone ? 1 : state.component.down;
      for (let block = 0; block < across * down; block++) {
        const at = (y * down + Math.floor(block / across)) * stride + x * across + block % across;
        if (isRefinement) means[at] = (means[at] ?? 0) | bits.take(1) << shift;
        else means[at] = (state.previous += bits.signed(bits.symbol(state.table) & 15)) << shift;
      }
    }
  }
}

/** The bits of coded data. At a marker, and after the end of the file, it gives zeros. */
class CodedBits {
  readonly #bytes: Uint8Array;
  #at = 0;
  #word = 0;
  #count = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  take(count: number): number {
    const value = this.#peek() >> codeBitsMax - count;
    this.#count -= count;
    return value;
  }

  /** A number of `count` bits. Those with a leading zero stand for the negative ones. */
  signed(count: number): number {
    const value = this.take(count);
    return 2 * value < 1 << count ? value + 1 - (1 << count) : value;
  }

  symbol(table: HuffmanTable | undefined): number {
    if (table === undefined) throw new RangeError("a missing table");
    const next = this.#peek();
    for (let length = 1; length <= codeBitsMax; length++) {
      const code = next >> codeBitsMax - length;
      if (code >= (table.ends[length] ?? 0)) continue;
      this.#count -= length;
      return table.symbols[code + (table.offsets[length] ?? 0)] ?? 0;
    }
    throw new RangeError("an unknown code");
  }

  /** Goes on behind the restart marker that follows. */
  restart(): void {
    this.#count = 0;
    while (this.#bytes[this.#at] === 0xff && this.#bytes[this.#at + 1] === 0xff) this.#at++;
    if (this.#bytes[this.#at] === 0xff && ((this.#bytes[this.#at + 1] ?? 0) & 0xf8) === 0xd0) {
      this.#at += 2;
    }
  }

  #peek(): number {
    for (; this.#count < codeBitsMax; this.#count += 8) {
      let byte = this.#bytes[this.#at] ?? 0;
      if (byte !== 0xff) this.#at += 1;
      else if (this.#bytes[this.#at + 1] === 0) this.#at += 2;
      else byte = 0;
      this.#word = (this.#word & 0xffff) << 8 | byte;
    }
    return this.#word >> this.#count - codeBitsMax & 0xffff;
  }
}
