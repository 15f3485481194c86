// Keeps small request bodies until they are answered, so the gateway can send them to another node
// when the first one dies. Their total size is limited; further bodies are streamed.

import { gatewayReplayBytesMax, gatewayReplayTotalBytesMax } from "../../../shared/base/limits.ts";
import { readSmall } from "../../api/http/requests.ts";
import type { UpstreamBody } from "./upstream.ts";

/** Memory for request bodies. */
export class HeldBodies {
  #heldBytes = 0;

  /** The body of a request; call `release` after the answer. @throws as its stream */
  async take(
    request: Pick<Request, "body" | "headers">,
  ): Promise<{ readonly body: UpstreamBody; readonly release: () => void }> {
    const { body: stream, headers } = request;
    if (stream === null) return { body: { kind: "none" }, release: () => undefined };
    const length = Number(headers.get("content-length") ?? NaN);
    const bytesMax = Math.min(gatewayReplayBytesMax, gatewayReplayTotalBytesMax - this.#heldBytes);
    if (!(length <= bytesMax)) {
      return {
        body: { kind: "stream", stream },
        release: () => undefined,
      };
    }
    this.#heldBytes += length;
    const release = () => void (this.#heldBytes -= length);
    try {
      return { body: { kind: "held", bytes: await readSmall(request, length) }, release };
    } catch (error) {
      release();
      throw error;
    }
  }
}
