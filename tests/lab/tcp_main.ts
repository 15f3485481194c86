// Fills a connection with plain TCP until it is stopped. Without an argument it discards what it
// receives; with the address of such a receiver it sends on two streams.

const [hostname] = Deno.args;
const port = 9_009;

if (hostname === undefined) {
  const listener = Deno.listen({ port });
  console.log("listening");
  for await (const { readable } of listener) {
    readable.pipeTo(new WritableStream()).catch(() => undefined); // the sender was stopped
  }
} else {
  await Promise.all([1, 2].map(async () => {
    const socket = await Deno.connect({ hostname, port });
    console.log("sending");
    for (const zeros = new Uint8Array(65_536);;) await socket.write(zeros);
  }));
}
