// Admission from outside: the result of a dial, and a peer that sends messages by hand.

import assert from "node:assert/strict";
import type { Connection, PrivateKey } from "@libp2p/interface";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import {
  type AdmissionMessage,
  admissionProtocol,
  decodeAdmission,
  encodeAdmission,
} from "../../../../../../shared/peer/admission.ts";
import { ownSpeech } from "../../../../../../shared/peer/speech.ts";
import { encodeFrame, frameHeaderBytes } from "../../../../../../shared/peer/frame.ts";
import type { Host } from "../../../../../../server/platform/net/host/host.ts";
import { makeRawPeer, rawDial, record } from "../raw_peer.ts";
import { addressOf, until } from "../test_hosts.ts";

/** Dials a host. @returns the reason of a refusal, or that the peer was admitted */
export async function outcomeOf(from: Host, to: Host): Promise<string> {
  try {
    await from.dial(addressOf(to));
    return "admitted";
  } catch (error) {
    assert.ok(error instanceof SkyringError);
    return error.code === "not_admitted" ? String(error.data.reason) : error.code;
  }
}

/** Sends admission messages by hand on a raw connection. */
export async function converse(
  address: string,
  script: (io: {
    send: (message: AdmissionMessage) => void;
    next: () => Promise<AdmissionMessage>;
    ids: { dialler: string; acceptor: string };
    connection: Connection;
  }) => Promise<void>,
  privateKey?: PrivateKey,
): Promise<void> {
  const peer = await makeRawPeer(privateKey);
  try {
    const connection = await rawDial(peer, address);
    const stream = await connection.newStream(admissionProtocol("test"));
    const heard = record(stream);
    let read = 0;
    await script({
      send: (message) =>
        void stream.send(encodeFrame({ kind: 1, id: 0, payload: encodeAdmission(message) })),
      next: async () => {
        const rest = () => heard.bytes().subarray(read);
        const length = () => new DataView(rest().slice(0, 4).buffer).getUint32(0) + 4;
        await until(() => rest().length >= 4 && rest().length >= length(), { what: "an answer" });
        const message = decodeAdmission(rest().slice(frameHeaderBytes, length()));
        read += length();
        assert.ok(message !== undefined);
        return message;
      },
      ids: { dialler: peer.peerId.toString(), acceptor: connection.remotePeer.toString() },
      connection,
    });
  } finally {
    await peer.stop();
  }
}

/** The first message of a member. */
export const hello = (nonce: Uint8Array): AdmissionMessage => ({
  t: "hello",
  speaks: ownSpeech,
  nonce,
  boot: "0".repeat(16),
  role: "member",
});
