// Limits what strangers may ask the DHT with --public: only short questions, and not too many from
// all of them together. Each question is one stream.

import type { Stream } from "@libp2p/interface";
import {
  strangerQuestionBytesMax,
  strangerQuestionsBurst,
  strangerQuestionsPerSecond,
} from "../../../../shared/base/connection_limits.ts";
import { AskPace } from "../../../../shared/peer/ask_pace.ts";

/** Whether a stranger's stream is accepted. It is reset when it sends too much. */
export type AcceptQuestion = (stream: Stream) => boolean;

/** The limit for all strangers of one node; `now` in milliseconds. @throws never */
export function createQuestionDoor(now: () => number): AcceptQuestion {
  const pace = new AskPace({
    perSecond: strangerQuestionsPerSecond,
    burst: strangerQuestionsBurst,
    now: now(),
  });
  return (stream) => {
    if (pace.take(0, now()) > 0) return false;
    pace.take(1, now());
    let bytes = 0;
    stream.addEventListener("message", ({ data }) => {
      bytes += data.byteLength;
      if (bytes <= strangerQuestionBytesMax) return;
      stream.abort(new Error("Cannot read request: it is too long"));
    });
    return true;
  };
}
