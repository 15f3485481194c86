// The app over a pool whose clock the test moves, with a short way to send requests.

import { createFindContents } from "../../server/engine/access/links/kept_contents.ts";
import type { Services } from "../../server/api/app/services.ts";
import { createLinkedFiles } from "../../server/engine/access/links/linked_files.ts";
import { createFixture, type Fixture, now } from "./app_fixture.ts";
import { createFixturePool } from "./fixture_pool.ts";

type Headers = Readonly<Record<string, string>>;

export interface RealFixture extends Fixture {
  /** The time of the pool, in ms. Tests move it. */
  time: number;
  /** Asks with the token. An object is sent as JSON. */
  send(
    request: string,
    init?: { readonly headers?: Headers; readonly body?: string | object },
  ): Promise<{ status: number; text: string; headers: globalThis.Headers }>;
}

/** Runs a test on an empty pool. */
export function withRealFixture(
  use: (fixture: RealFixture) => Promise<void>,
  services: Partial<Services> = {},
): Promise<void> {
  const clock: Pick<RealFixture, "time"> = { time: now };
  const pool = createFixturePool(() => clock.time, { nodeName: "a", replicas: () => 1 });
  const links: Services["links"] = {
    files: createLinkedFiles(pool.ports),
    findContents: createFindContents({ ...pool.ports, kept: pool.kept }),
    openContent: (...given) => pool.openCid(...given),
    readSmallContent: (...given) => pool.smallBlocks(...given),
  };
  const fixture = createFixture({}, { pool, links, ...services });
  const send: RealFixture["send"] = async (request, { headers = {}, body } = {}) => {
    const [method = "", path = ""] = request.split(" ");
    const isJson = typeof body === "object" && !(body instanceof URLSearchParams);
    const answer = await fixture.ask(path, {
      method,
      headers: isJson ? { "content-type": "application/json", ...headers } : headers,
      body: isJson ? JSON.stringify(body) : body as string | URLSearchParams ?? null,
    });
    return { status: answer.status, text: await answer.text(), headers: answer.headers };
  };
  return use(Object.assign(clock, fixture, { send }));
}
