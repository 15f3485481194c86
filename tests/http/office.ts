// A team with a shared folder, for tests of what is attached to folders.
//
//   team/          bob may write
//   team/offers/   the group `office` with anna may write; it has a.txt and sub/b.txt
//   carl           has only his own folder

import assert from "node:assert/strict";
import { PolicyStore } from "../../server/engine/upkeep/policies/policy_store.ts";
import { type VerbBench, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { type Ask, type Person, type Team, withTeam } from "./team.ts";

export interface Office extends Team {
  readonly anna: Person;
  readonly bob: Person;
  readonly carl: Person;
  /** A request of the admin that must succeed. @returns its JSON */
  order(request: string, body?: string | object): Promise<Awaited<ReturnType<Ask>>["json"]>;
  /** Creates a link for a day. @returns its id and its path */
  link(ask: Ask, wish: object): Promise<{ readonly id: string; readonly url: string }>;
  /** What is attached to a folder or below it, as the admin sees it: `FOLDER TEXT`. */
  attached(folder: string): Promise<string[]>;
  /** The names of all files. */
  names(): Promise<string[]>;
}

/** Runs a test in such an office. */
export function withOffice(use: (office: Office) => Promise<void>): Promise<void> {
  return withTeam(async (team) => {
    const order: Office["order"] = async (request, body) => {
      const answer = await team.admin(request, body === undefined ? {} : { body });
      assert.ok(answer.status < 300, `${request}: ${answer.text}`);
      return answer.json;
    };
    const [anna, carl] = [await team.add("anna"), await team.add("carl")];
    const bob = await team.add("bob", { grants: [{ folder: "team", access: "write" }] });
    const grants = [{ folder: "team/offers", access: "write" }];
    await order("PATCH /api/groups/office", { add: ["anna"], grants });
    for (const name of ["a.txt", "sub/b.txt"]) {
      await order(`PUT /api/files/team/offers/${name}`, name);
    }
    await use({
      ...team,
      anna,
      bob,
      carl,
      order,
      async link(ask, wish) {
        const body = { ...wish, expires: Date.now() + 86_400_000 };
        const made = await ask("POST /api/links", { body });
        assert.equal(made.status, 201, made.text);
        return made.json;
      },
      async attached(folder) {
        const { json } = await team.admin(`GET /api/folders?name=${encodeURIComponent(folder)}`);
        const all: { folder: string; text: string }[] = json.attached ?? [];
        return all.filter((one) => one.folder.startsWith(folder))
          .map((one) => `${one.folder} ${one.text}`);
      },
      names: async () =>
        (await order("GET /api/files")).items.map(({ name }: { name: string }) => name),
    });
  });
}

/** The command line of the admin, or of a member. */
export function withCommandLine(
  office: Pick<Office, "app"> & { readonly person?: Pick<Person, "key"> },
  use: (bench: VerbBench) => Promise<void>,
): Promise<void> {
  return withVerbs(use, async (request) => {
    const { app, person } = office;
    const { pathname, search } = new URL(request.url);
    const headers = new Headers([...request.headers]);
    if (person !== undefined) headers.set("authorization", `Bearer ${person.key.secret}`);
    const { method, body, signal } = request;
    return await app.fetch(
      new Request(`http://127.0.0.1${pathname}${search}`, { method, headers, body, signal }),
    );
  });
}

/** The status with which somebody gets a file. */
export async function statusFor(ask: Ask, name: string): Promise<number> {
  return (await ask(`GET /api/files/${name}`)).status;
}

/** Renames by the API. */
export function rename(ask: Ask, body: object): ReturnType<Ask> {
  return ask("POST /api/moves", { body });
}

/** Gives a folder a storage policy of five copies. */
export function setPolicy({ ports: { own } }: Office, folder: string): Promise<void> {
  const policy = { folder, need: 1, replicas: 5, setAt: 7, isUnset: false, conversion: null };
  return new PolicyStore(own).set(folder, () => policy);
}
