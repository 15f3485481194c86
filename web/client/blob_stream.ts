// Reads a file in a browser with bounded memory. WebKit's Blob.stream() ignores backpressure, and
// loads the whole file however slowly it is consumed.

const sliceBytes = 1024 * 1024;

/** Like `blob.stream()`, but reads each slice only when the consumer asks for it. */
export function blobStream(blob: Blob): ReadableStream<Uint8Array> {
  let offset = 0;
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        if (offset >= blob.size) return controller.close();
        const slice = blob.slice(offset, offset += sliceBytes);
        controller.enqueue(new Uint8Array(await slice.arrayBuffer()));
      },
    },
    { highWaterMark: 0 },
  );
}
