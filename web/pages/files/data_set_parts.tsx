// The parts of a link's page that only a data set has: its CID, its README, and the commands that
// download and verify it.

import { raw } from "hono/html";
import { shellWord } from "../../../shared/base/shell.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { Command, Section } from "../base/picture.tsx";

/** A data set, as its visitors see it. */
export interface DataSetView {
  readonly cid: string;
  readonly name: string;
  /** The URL of its root. */
  readonly url: string;
  readonly files: number;
  readonly bytes: number;
  /** The user who created a permanent link. */
  readonly publisher: string | undefined;
  readonly createdAt: number;
  readonly hasPassword: boolean;
  /** Whether the page shows the root, and not a subfolder. */
  readonly isRoot: boolean;
  /** That of the page's folder. `html` is safe, and set only for Markdown. */
  readonly readme:
    | { readonly name: string; readonly text: string; readonly html: string | undefined }
    | undefined;
}

/** What a citation needs. */
export function DataSetIdentity({ cid, publisher, createdAt }: DataSetView) {
  return (
    <section class="block-end" aria-label="CID">
      <Command text={cid} />
      <p class="caption kv-after">
        {publisher === undefined ? "Shared" : `Published by ${publisher}`} on{" "}
        {isoTime(createdAt).slice(0, 10)}. Cite this CID with the link: it identifies exactly these
        files, wherever they are stored.
      </p>
    </section>
  );
}

/** The README of the page's folder, if it has one. */
export function Readme({ readme }: DataSetView) {
  if (readme === undefined) return null;
  const { name, text, html } = readme;
  return (
    <Section id="readme" title={name}>
      <article class="prose">{html === undefined ? <pre>{text}</pre> : raw(html)}</article>
    </Section>
  );
}

/** The commands for the whole data set. */
export function DataSetCommands({ cid, url, name, hasPassword }: DataSetView) {
  // The name comes from another person, and must not look like a flag.
  const folder = shellWord(name.replace(/^-/, "./-"));
  const [flag, login] = hasPassword ? [" --password", " -u visitor"] : ["", ""];
  const commands = [
    ["Download it, and check every byte", `skyring download${flag} ${shellWord(url)} ${folder}`],
    ["Verify a copy, without a network", `skyring verify ${folder} ${cid}`],
    [
      "Download it with Kubo, the IPFS program",
      `curl -f${login} ${shellWord(`${url}?format=car`)} | ipfs dag import && ` +
      `ipfs get --offline -o ${folder} ${cid}`,
    ],
    ["List its files as JSON", `curl -f${login} ${shellWord(`${url}?view=list`)}`],
  ] as const;
  return (
    <Section id="fetch" title="Download and verify" small="These commands need no account.">
      <div class="stack">
        {commands.map(([label, text]) => (
          <div>
            <p class="caption">{label}</p>
            <Command text={text} />
          </div>
        ))}
      </div>
    </Section>
  );
}
