// Limits the rate of file transfers, separately in each direction. Transfers take turns in small
// slices, so none is silent for long enough to time out, and a small file passes a large one.

import { KiB } from "../../shared/base/limits.ts";
import type { SentBody } from "../../web/client/sent_body.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import type { Command } from "../command/command.ts";
import { type Pace, paceOf } from "../platform/work/pace.ts";

const sliceBytes = 16 * KiB;

/** One limit for all transfers of a process, which applies until `signal` aborts. */
export class Throttle {
  readonly signal: AbortSignal;
  readonly #paces: Readonly<Record<"up" | "down", Pace>> | undefined;
  readonly #commands = new WeakMap<Command, Command>();

  /** @param rate bytes per second, or 0 for no limit */
  constructor(rate: number, signal: AbortSignal) {
    this.signal = signal;
    this.#paces = rate > 0 ? { up: paceOf(rate, signal), down: paceOf(rate, signal) } : undefined;
  }

  /** Returns a copy of a command whose uploads are limited, and which also aborts with `signal`. */
  bind(command: Command): Command {
    const known = this.#commands.get(command);
    if (known !== undefined) return known;
    const [signal, pace] = [AbortSignal.any([command.signal, this.signal]), this.#paces?.up];
    const wrapBody = pace && ((body: SentBody) => pacedBody(body, pace));
    let last: { readonly source: SkyringClient; readonly client: SkyringClient } | undefined;
    // The command's client changes after a new login.
    const get = (): SkyringClient => {
      const source = command.client;
      if (last?.source !== source) {
        last = { source, client: source.withSignal(signal, { wrapBody }) };
      }
      return last.client;
    };
    const bound = Object.defineProperty({ ...command, signal }, "client", { get });
    this.#commands.set(command, bound);
    return bound;
  }

  /** Waits until downloaded bytes fit the limit. */
  async receive(bytes: number): Promise<void> {
    for (let left = bytes; this.#paces && left > 0; left -= sliceBytes) {
      await this.#paces.down(Math.min(left, sliceBytes));
    }
  }
}

function pacedBody(body: SentBody, pace: Pace): SentBody {
  async function* slices(): AsyncGenerator<Uint8Array> {
    for await (const chunk of body.open()) {
      for (let at = 0; at < chunk.length; at += sliceBytes) {
        const slice = chunk.subarray(at, at + sliceBytes);
        await pace(slice.length);
        yield slice;
      }
    }
  }
  const { size, isSpent } = body;
  return { size, isSpent, end: () => body.end(), open: () => ReadableStream.from(slices()) };
}
