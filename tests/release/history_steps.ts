// The users and requests that the upgrade tests of history share.

import { until } from "../e2e/until.ts";
import { moment, move, put } from "../http/past_steps.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";

export type People = Record<"admin" | "anna" | "bob" | "carl", Ask>;

export const fileNames = ["edited", "deleted", "moved", "renamed"];

export async function addPeople(url: string): Promise<People> {
  const admin = asking(url, { authorization: `Bearer ${testToken}` });
  const add = async (name: string, granted: string[]) => {
    const grants = granted.map((folder) => ({ folder, access: "write" }));
    await admin("POST /api/users", { body: { name, grants } });
    const { json } = await admin(`POST /api/users/${name}/keys`, { body: { label: "test" } });
    return asking(url, { authorization: `Bearer ${json.secret}` });
  };
  const shared = ["team", "held"];
  return {
    admin,
    anna: await add("anna", shared),
    bob: await add("bob", shared),
    carl: await add("carl", []),
  };
}

/**
 * Overwrites enough files to trigger a hold, and then renames their folder.
 * @returns a time before the files were overwritten
 */
export async function renameDuringHold({ admin, bob }: People): Promise<number> {
  const names = [...fileNames, ..."abcdefghij"];
  const writeAll = async (letter: string) => {
    for (const name of names) {
      await put(bob, { [`held/old/${name}`]: name.padEnd(120_000, letter) });
    }
  };
  await writeAll("x");
  const at = await moment();
  await writeAll("y");
  // A hold can begin before the last write. Its figures would then still change after the rename.
  await until("a hold with all files", async () => {
    const { items } = (await admin("GET /api/holds")).json;
    return items.some(({ folder, files }) => folder === "held/" && files === names.length);
  });
  await move(bob, "held/old/", "held/new/");
  await grantCarl(admin, { folder: "held/old/", access: "write" });
  return at;
}

export function grantCarl(admin: Ask, grant: object): Promise<unknown> {
  return admin("PATCH /api/users/carl", { body: { grants: [grant] } });
}
