// The pool whose forms are walked, and the browsers of its admin, its member and a visitor.

import assert from "node:assert/strict";
import { type Ask, asking } from "../../http/team.ts";
import { testSession } from "../../http/token_fetch.ts";
import type { LocalPool } from "../local_pool.ts";

export type Role = "member" | "admin" | "visitor";

/** The cookies of each role, by name. */
export type Jars = Record<Role, Record<string, string>>;

/** A running pool with its browsers. */
export class Stage {
  readonly pool: LocalPool;
  readonly jars: Jars;
  /** What a scene has created, for the samples that must name it. */
  readonly values: Record<string, string>;
  /** What ends with the scene, such as the servers that the pool talks to. */
  readonly servers = new AsyncDisposableStack();

  constructor(pool: LocalPool, saved?: Pick<Stage, "jars" | "values">) {
    const { name, value } = testSession();
    this.pool = pool;
    this.jars = structuredClone(saved?.jars) ??
      { admin: { [name]: value }, member: {}, visitor: {} };
    this.values = { ...saved?.values };
  }

  /** A browser with its cookies. `isElsewhere` sends it to the last node, if that runs. */
  browser(role: Role, { isElsewhere = false } = {}): Ask {
    const last = this.pool.node(this.pool.nodes.length - 1);
    const { url } = isElsewhere && last.isRunning ? last : this.pool.node(0);
    const jar = this.jars[role];
    return async (request, asked) => {
      const cookie = Object.entries(jar).map((pair) => pair.join("=")).join("; ");
      const accept = request.includes(" /api/") ? "application/json" : "text/html";
      const answer = await asking(url, { cookie, accept, origin: url })(request, asked);
      for (const line of answer.headers.getSetCookie()) {
        const [, name = "", value = ""] = /^([^=]*)=([^;]*)/.exec(line) ?? [];
        if (value === "") delete jar[name];
        else jar[name] = value;
      }
      return answer;
    };
  }

  /** Sends a request that must succeed. @returns its JSON */
  async must(role: Role, request: string, body?: string | object) {
    const { status, text, json } = await this.browser(role)(request, body ? { body } : {});
    assert.ok(status < 400, `${request}: ${status} ${text.slice(0, 500)}`);
    return json;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.pool.running) node.kill();
    await this.servers.disposeAsync();
    await this.pool[Symbol.asyncDispose]();
  }
}
