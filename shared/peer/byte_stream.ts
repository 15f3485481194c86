// Adapts iterators to web streams, since WebKit lacks ReadableStream.from().

/** A stream that reads from `source` only on demand, and ends it when cancelled. */
export function streamOf(source: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = source[Symbol.asyncIterator]();
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await iterator.next();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      async cancel() {
        await iterator.return?.();
      },
    },
    { highWaterMark: 0 },
  );
}

/**
 * Wraps a body so that workerd sends its Content-Length, which it omits for any other stream.
 * Returns undefined on other runtimes.
 */
export function withFixedLength(
  body: ReadableStream<Uint8Array>,
  length: number,
): ReadableStream<Uint8Array> | undefined {
  const FixedLengthStream = Reflect.get(globalThis, "FixedLengthStream");
  return FixedLengthStream && body.pipeThrough(new FixedLengthStream(length));
}
