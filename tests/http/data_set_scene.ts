// An office in which Anna has frozen anna/data/ as anna/paper/, and has published that.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type Office, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

export const folder = "anna/paper/";

/** The data set also has the empty folder `nothing/`. */
export const files: Readonly<Record<string, string>> = {
  "README.md": "# Survey\n\nA [table](tables/a.csv). <script>alert(1)</script>\n",
  "empty": "",
  "index.html": "Not the page",
  "large.bin": createHash("shake128", { outputLength: 1_750_000 }).digest("hex"),
  "tables/a.csv": "value\n1\n",
  "tables/copy.csv": "value\n1\n",
  "tables/größe #1.csv": "value\n2\n",
};

export interface DataSetScene extends Office {
  /** Of the permanent link. `url` is its path. */
  readonly id: string;
  readonly url: string;
  readonly cid: string;
}

/** Asks for a permanent link. */
export function publish(ask: Ask, wish: object = {}): ReturnType<Ask> {
  return ask("POST /api/links", { body: { names: [folder], expires: "never", ...wish } });
}

/** Runs a test in that office. */
export function withDataSet(use: (scene: DataSetScene) => Promise<void>): Promise<void> {
  return withOffice(async (office) => {
    for (const [name, text] of Object.entries(files)) {
      const path = name.split("/").map(encodeURIComponent).join("/");
      await office.order(`PUT /api/files/anna/data/${path}`, text);
    }
    await office.order("MKCOL /dav/anna/data/nothing/");
    await office.order("POST /api/freeze", { from: "anna/data/", to: folder });
    const { status, text, json } = await publish(office.anna);
    assert.equal(status, 201, text);
    await use({ ...office, id: json.id, url: json.url, cid: json.cid });
  });
}
