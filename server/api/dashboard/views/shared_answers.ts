// Answers that cost other nodes a message. All open pages share one for some seconds.

import { RecentMap } from "../../../../shared/base/recent_map.ts";

const keptMs = 4_000;
const keptMax = 16;

/** Gives the answer that is kept under a key, or makes it. */
export type SharedAnswers<Answer> = (key: string, make: () => Promise<Answer>) => Promise<Answer>;

/** @param now ms @throws never; an answer fails as `make` does, and then it is not kept */
export function createSharedAnswers<Answer>(now: () => number): SharedAnswers<Answer> {
  const kept = new RecentMap<string, { at: number; answer: Promise<Answer> }>(keptMax);
  return (key, make) => {
    const known = kept.get(key);
    if (known !== undefined && now() - known.at < keptMs) return known.answer;
    const answer = make();
    kept.set(key, { at: now(), answer });
    answer.catch(() => kept.delete(key));
    return answer;
  };
}
