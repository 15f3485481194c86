// The app over the real pool, for tests of the rules that the engine gives to all APIs.

import { createPool } from "../../server/engine/files/pool_service.ts";
import { createFindContents } from "../../server/engine/links/kept_contents.ts";
import { OwnRecords } from "../../server/engine/own/own_records.ts";
import type { Services } from "../../server/api/rest/services.ts";
import { withPoolPorts } from "../unit/server/engine/files/real_pool.ts";
import { createFixture, type Fixture, now, testAccounts } from "./app_fixture.ts";

type Headers = Readonly<Record<string, string>>;

export interface RealFixture extends Fixture {
  /** The time of the pool, in ms. Tests move it. */
  time: number;
  /** Why links cannot switch their feature on, as beside an old node. */
  refusal?: Error;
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
  const clock: Pick<RealFixture, "time" | "refusal"> = { time: now };
  return withPoolPorts(() => clock.time, (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }));
    const accounts = testAccounts({ own, catalog: ports.catalog, now: () => clock.time });
    const links: Services["links"] = {
      useFeature: () => clock.refusal ? Promise.reject(clock.refusal) : Promise.resolve(),
      findContents: createFindContents({ ...ports, kept: own.files.kept }),
    };
    const fixture = createFixture({}, {
      pool: createPool(ports),
      own,
      accounts,
      links,
      ...services,
    });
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
  });
}
