// Lets long work tell whoever started it that it is advancing. The report follows the work's abort
// signal, which every layer in between already passes on.

const listeners = new WeakMap<AbortSignal, () => void>();

/** Sets the one function that is called whenever work under this signal completes a step. */
export function watchProgress(signal: AbortSignal, listener: () => void): void {
  listeners.set(signal, listener);
}

/** Reports that work under this signal has completed a step. */
export function reportProgress(signal: AbortSignal | undefined): void {
  if (signal !== undefined) listeners.get(signal)?.();
}
