// How to run an edge node, and the pool's edge keys.

import * as v from "valibot";
import { type EdgeKey, edgeKeyBody } from "../../../../shared/api/edge_answers.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import { InputField } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Command, CopyField, Section } from "../../base/picture.tsx";
import { exactTime } from "../../base/words.ts";
import { isPublicHttps } from "../../../../shared/access/address/reach.ts";
import { bindForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../../base/form_spec.ts";
import { trimmed } from "../../base/field_shapes.ts";

/** Where admins download the edge node. */
export const edgeScriptPath = "/ui/edge/skyring-edge.js";
/** The behavior of Workers that the script is tested with. */
export const compatibilityDate = "2026-07-01";

/** Its result is the new key. */
export const edgeKeyForm = {
  action: "/ui/forms/edge/create-key",
  subject: [],
  result: resultType<string>(),
  fields: { label: v.pipe(trimmed, edgeKeyBody.entries.name) },
} as const satisfies FormSpec;

/** `name` is for the warning. */
export const revokeEdgeKeyForm = {
  action: "/ui/forms/edge/revoke-key",
  subject: ["id", "name"],
  fields: {},
} as const satisfies FormSpec;

interface EdgeView {
  readonly poolUrl: string;
  readonly keys: readonly EdgeKey[];
}

/** The whole page. */
export function EdgeNodesPage({ view, frame }: PageProps<EdgeView>) {
  const isPublic = isPublicHttps(view.poolUrl);
  const publicUrl = isPublic ? view.poolUrl : "https://files.example.org";
  return (
    <Page view={frame} title="Edge nodes" page="network" look="settings">
      <Head
        above={<Crumbs href="/ui/network" group="Network access" here="Edge nodes" />}
        title="Edge nodes"
        says="An edge node caches links and public files on another host, to save your pool's upload bandwidth."
      />
      <FormNotice frame={frame} />
      <Section id="script" title="The script">
        <p class="block-end">
          It contains no secret. Your pool still checks every request, so passwords, expiry and
          revocation apply. The edge node's host can read the files and link passwords that pass
          through it. Once it runs, replace the scheme, host and port of any link with the edge
          node's.
        </p>
        <p class="block-end">
          The script is tested with Deno and workerd, but on no hosting platform. A platform must be
          able to reach your pool from the internet. {!isPublic && (
            <b>
              <a href="/ui/network">Set up public HTTPS</a> first, and use that address instead of
              {" "}
              {publicUrl}.
            </b>
          )}
        </p>
        <a class="btn btn-main" href={edgeScriptPath} download>Download skyring-edge.js</a>
      </Section>
      <DenoDeploy url={publicUrl} />
      <Workers url={publicUrl} />
      <Section id="own" title="Your own server">
        <p class="block-end">
          Install Skyring there, and run this command. It serves plain HTTP on port 8000, so put an
          HTTPS proxy in front of it to protect links and their passwords.
        </p>
        <Command
          text={shellCommand("skyring edge --host 0.0.0.0 --join", [publicUrl])}
        />
      </Section>
      <Keys view={view} frame={frame} />
    </Page>
  );
}

function DenoDeploy({ url }: { readonly url: string }) {
  return (
    <Section id="deno" title="Deno Deploy">
      <ol class="steps">
        <li>
          Put the script in a new repository, with a file <code>main.js</code> that contains:
          <Command text='import edge from "./skyring-edge.js"; Deno.serve(edge.fetch);' />
        </li>
        <li>
          Create a dynamic app from it, with <code>main.js</code> as the entrypoint.
        </li>
        <li>
          Add this environment variable. Separate the URLs of several nodes with commas.
          <Command text={`SKYRING_JOIN=${url}`} />
        </li>
      </ol>
    </Section>
  );
}

function Workers({ url }: { readonly url: string }) {
  const flags = ["--compatibility-date", compatibilityDate, "--var", `SKYRING_JOIN:${url}`];
  // Without --keep-vars, each deployment deletes the variables set in Cloudflare's dashboard.
  const command = "npx wrangler deploy skyring-edge.js --name skyring-edge --keep-vars";
  const deploy = shellCommand(command, [], flags);
  return (
    <Section id="workers" title="Cloudflare Workers">
      <ol class="steps">
        <li>Use the paid plan. The free plan allows too little CPU time to verify a download.</li>
        <li>
          In the folder with the script, run:
          <Command text={deploy} />
        </li>
        <li>Add a custom domain to the Worker. Its cache does not work on workers.dev.</li>
        <li>
          To give it an edge key, run:
          <Command text="npx wrangler secret put SKYRING_EDGE_KEY --name skyring-edge" />
        </li>
      </ol>
    </Section>
  );
}

function Keys({ view: { keys }, frame }: PageProps<EdgeView>) {
  const [form, newKey] = [bindForm(frame, edgeKeyForm, {}), resultOf(frame, edgeKeyForm)];
  return (
    <Section id="keys" title="Edge keys">
      <p class="block-end">
        Without a key, all visitors of an edge node share one limit on wrong link passwords. With a
        key in its variable{" "}
        <code>SKYRING_EDGE_KEY</code>, it can report each visitor's IP address. A key grants no
        access to files.
      </p>
      {newKey === undefined
        ? (
          <Form {...form.props} look="tools">
            <InputField
              label="Name"
              {...form.text("label")}
              placeholder="Cloudflare"
              maxlength={64}
              required
              grows
            />
            <button type="submit" class="btn">Create a key</button>
          </Form>
        )
        : <CopyField label="The new key (shown only once)" value={newKey} />}
      {keys.map(({ id, name, createdAt }) => (
        <Form {...buttonForm(revokeEdgeKeyForm, { id, name })} look="setting">
          <div>
            <p>
              <b>{name}</b>
            </p>
            <p class="caption said">
              <code>edge-{id}-…</code>, created {exactTime(createdAt)}
            </p>
          </div>
          <button type="submit" class="btn">
            Revoke<span class="sr">: {name}</span>
          </button>
        </Form>
      ))}
    </Section>
  );
}
