// A member's computer and browser, for tests of `sync --all` and of the Computers pages.

import assert from "node:assert/strict";
import { join } from "node:path";
import { contentsOf } from "../unit/server/sync/synced_folders.ts";
import type { VerbBench } from "../unit/server/apps/cli/verb_bench.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";
import { type Ask, asking, type Person } from "./team.ts";
import { stamped } from "./html_forms.ts";

const password = "seven quiet herons fishing";

/** A sample status report from a computer whose sync is waiting for the user's decision. */
export const waitingSync = {
  id: "b",
  computer: "laptop",
  folder: "dora",
  isContinuous: true,
  failed: 1,
  isWaiting: true,
  details: {
    root: "/home/dora/Skyring",
    errors: ["dora/big.iso: the disk is full"],
    failedFolders: 0,
    conflicts: ["dora/a (conflict).txt"],
    conflictCount: 1,
    notes: [],
    questions: [{
      id: "1",
      folder: "dora",
      text: "30 files are missing.",
      choices: [{ value: "delete", label: "Delete them" }],
    }],
    shares: { deselected: [], replaces: "c" },
  },
};

export interface ComputerBench extends VerbBench {
  readonly office: Office;
  /** The test user, who has write access to team/offers/. */
  readonly dora: Person;
  readonly browser: Ask;
  readonly root: string;
  readonly shared: string;
  /** The method and path of each request that the computer has made. */
  readonly requests: string[];
  once(): ReturnType<VerbBench["run"]>;
  /** Gives Dora access to a folder. */
  grant(folder: string, access: string): Promise<unknown>;
  /** Selects or deselects a folder in the dashboard. */
  choose(folder: string, isSelected: boolean): Promise<void>;
}

/** Logs in with the test password. */
async function browserOf(endpoint: string, name: string): Promise<Ask> {
  const { headers } = await asking(endpoint)("POST /login", { body: { name, password } });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return asking(endpoint, { cookie, "sec-fetch-site": "same-origin" });
}

/** The visible text of a page. */
export async function textOn(ask: Ask, path: string): Promise<string> {
  return (await ask(`GET ${path}`)).text.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
}

/** The record ids of the listed computers. */
export async function computersOf(ask: Ask): Promise<string[]> {
  return (await ask("GET /ui/part/computers")).text.match(/(?<=computer\?name=)[^"]+/g) ?? [];
}

/** Posts a form on the dashboard page of a syncing computer. @returns the HTTP status code */
export async function submit(
  ask: Ask,
  form: string,
  fields: Record<string, string>,
): Promise<number> {
  return (await ask(`POST /ui/forms/computers/${form}`, { body: stamped(fields) })).status;
}

/** Returns the content of each file under `root` by name, excluding Skyring's internal files. */
export function filesIn(root: string): Record<string, string> {
  return Object.fromEntries([...contentsOf(root)].filter(([name]) => !name.includes(".skyring-")));
}

/** Creates the test user Dora, with a browser session and a computer to sync, and runs `use`. */
export function withComputer(use: (bench: ComputerBench) => Promise<void>): Promise<void> {
  return withOffice(async (office) => {
    const dora = await office.add("dora", { password });
    const browser = await browserOf(office.endpoint, "dora");
    const grant = (folder: string, access: string) =>
      office.order("PUT /api/rights", { folder, user: "dora", access });
    await grant("team/offers", "write");
    const choose = async (folder: string, isSelected: boolean) => {
      const [name = ""] = await computersOf(browser);
      const fields = { name, action: isSelected ? "select" : "deselect", folder };
      assert.equal(await submit(browser, "folder", fields), 303);
    };
    const requests: string[] = [];
    const fetch = (request: Request) => {
      requests.push(`${request.method} ${decodeURIComponent(request.url.replace(/.*?\/api/, ""))}`);
      return office.app.fetch(request);
    };
    await withCommandLine({ app: { fetch } as Office["app"], person: dora }, (bench) => {
      const root = join(bench.folder, "Skyring");
      const once = () => bench.run("sync", "--all", "--once", root);
      const shared = join(root, "Shared with me");
      return use({ ...bench, office, dora, browser, root, shared, requests, once, grant, choose });
    });
  });
}
