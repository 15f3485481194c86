// Emulates a connection between two new tap devices: `link_main.ts INNER OUTER`. It runs in user
// space because many virtual machines and containers lack the kernel's netem module.
//
// Each line on standard input is a LinkShape in JSON, and is acknowledged with an empty line. The
// process exits when its input closes, so it cannot outlive its test.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { LinkQueue } from "./link_queue.ts";

// Source: Linux, fcntl.h, if_tun.h and poll.h
const [O_RDWR, O_NONBLOCK, POLLIN] = [0x2, 0x800, 0x1];
const [TUNSETIFF, IFF_TAP, IFF_NO_PI] = [0x400454ca, 0x2, 0x1000];
/**
 * The maximum number of Ethernet frames to read from a device at a time. Without a limit, a fast
 * sender would keep the emulator from delivering queued frames on time.
 */
const framesPerPass = 256;

const libc = Deno.dlopen("libc.so.6", {
  open: { parameters: ["buffer", "i32"], result: "i32" },
  ioctl: { parameters: ["i32", "u32", "buffer"], result: "i32" },
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  write: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  poll: { parameters: ["buffer", "u32", "i32"], result: "i32" },
}).symbols;

function createTap(name: string): number {
  const descriptor = libc.open(Buffer.from("/dev/net/tun\0"), O_RDWR | O_NONBLOCK);
  const ifreq = Buffer.alloc(40);
  ifreq.write(name);
  ifreq.writeUInt16LE(IFF_TAP | IFF_NO_PI, 16);
  assert.equal(libc.ioctl(descriptor, TUNSETIFF, ifreq), 0, `Cannot create tap device ${name}`);
  return descriptor;
}

const [inner = -1, outer = -1] = Deno.args.map(createTap);
const directions = [
  { from: inner, to: outer, queue: new LinkQueue("upMbit") },
  { from: outer, to: inner, queue: new LinkQueue("downMbit") },
];
/**
 * The `struct pollfd` array for stdin and both tap devices. The kernel writes `revents` to the
 * upper 16 bits of each struct's second word.
 */
const polled = Int32Array.of(0, POLLIN, inner, POLLIN, outer, POLLIN);
const buffer = Buffer.alloc(2_048);

for (;;) {
  const dueAt = Math.min(...directions.map(({ queue }) => queue.nextDueAt));
  libc.poll(polled, 3, dueAt === Infinity ? -1 : Math.max(0, Math.ceil(dueAt - performance.now())));
  if (polled[1] !== POLLIN) {
    const length = libc.read(0, buffer, buffer.length);
    if (length <= 0) break;
    for (const { queue } of directions) {
      queue.shape = JSON.parse(buffer.toString("utf8", 0, length));
    }
    console.log();
  }
  for (const { from, to, queue } of directions) {
    const now = performance.now();
    for (let count = 0; count < framesPerPass; count++) {
      const length = libc.read(from, buffer, buffer.length);
      if (length <= 0) break;
      queue.send(Buffer.from(buffer.subarray(0, length)), { now, random: Math.random() });
    }
    for (const frame of queue.arrivals(performance.now())) libc.write(to, frame, frame.length);
  }
}
