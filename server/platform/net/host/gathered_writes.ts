// Joins all bytes that a connection sends in one turn of the event loop into one system call. The
// TCP transport writes every piece separately, and noise makes two or three pieces of each record.
// So a small message cost three system calls and a block fifteen.
//
// Invariant: the bytes and their order stay the same. A full socket still refuses the next send
// until it has drained. A reset drops the waiting bytes, as any reset may.

import type { Socket } from "node:net";
import process from "node:process";
import type { Uint8ArrayList } from "uint8arraylist";

interface SendResult {
  readonly sentBytes: number;
  readonly canSendMore: boolean;
}

/** Private fields of the TCP transport's connections. */
interface SocketConnection {
  readonly socket: Socket;
  sendData(data: Uint8ArrayList): SendResult;
}

/** Joins the writes of a TCP connection. @returns false for others, which stay unchanged */
export function gatherWrites(connection: object): boolean {
  if (!isOverSocket(connection)) return false;
  const { socket } = connection;
  let corked = false;
  const uncork = () => {
    corked = false;
    socket.uncork();
  };
  connection.sendData = (data) => {
    if (!corked) {
      corked = true;
      socket.cork();
      process.nextTick(uncork);
    }
    let canSendMore = true;
    for (const piece of data) canSendMore = socket.write(piece);
    return { sentBytes: data.byteLength, canSendMore };
  };
  return true;
}

function isOverSocket(connection: object): connection is SocketConnection {
  if (!("socket" in connection && "sendData" in connection)) return false;
  const { socket } = connection;
  return typeof socket === "object" && socket !== null && "cork" in socket;
}
