// A node's settings with the source of each, and the page that edits some of them.

import type { NodeSetting } from "../../../../shared/upkeep/admin/control_message.ts";
import { Notice, Section } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { capital, counted, listed } from "../../base/words.ts";
import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import {
  ResetButton,
  SaveButton,
  SettingField,
  settingFields,
  settingValues,
} from "../settings/setting_fields.tsx";
import {
  durationFlags,
  frozenWords,
  spellSettingText,
} from "../../../../shared/words/setting_words.ts";
import { bindForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** One of a node's own settings. */
export const nodeSettingForm = {
  action: "/ui/forms/nodes/save-setting",
  subject: ["node", "flag"],
  edits: true,
  isOneValue: true,
  fields: settingFields,
} as const satisfies FormSpec;

/** Its button "Reset". */
export const resetNodeSettingForm = {
  action: "/ui/forms/nodes/reset-setting",
  subject: ["node", "flag"],
  ignores: ["value", "unit"],
  fields: {},
} as const satisfies FormSpec;

/** The section on a node's page. `settings` is null if the node does not tell them. */
export function NodeSettings(
  { id, settings }: { readonly id: string; readonly settings: readonly NodeSetting[] | null },
) {
  const given = settings?.filter(({ origin }) => origin !== null) ?? [];
  const others = settings?.filter(({ origin }) => origin === null) ?? [];
  return (
    <Section
      id="settings"
      title="Settings"
      small="as of its last start; the pool's settings may override them"
    >
      {settings !== null && (
        <p class="block-end">
          <a class="btn" href={`/ui/node/settings?node=${id}`}>Edit settings…</a>
        </p>
      )}
      {settings === null && (
        <p class="soft">
          This node's settings are unavailable: it is not responding.
        </p>
      )}
      {given.length > 0 && (
        <Table
          label="Custom settings"
          look="table-stack table-pairs"
          columns={["Setting", "Value", "From"]}
        >
          {given.map(({ flag, value, origin, help }) => (
            <tr>
              <td>
                <code title={help}>{flag}</code>
              </td>
              <td class="said">{value ?? <span class="soft">secret, not shown</span>}</td>
              <td class="soft said">{origin}</td>
            </tr>
          ))}
        </Table>
      )}
      {others.length > 0 && (
        <details class="block-s">
          <summary>{counted(others.length, "setting", "has")} the default</summary>
          <dl class="kv kv-after">
            {others.map(({ flag, help }) => (
              <>
                <dt>
                  <code>{flag}</code>
                </dt>
                <dd>{capital(help.replaceAll("`", ""))}</dd>
              </>
            ))}
          </dl>
        </details>
      )}
    </Section>
  );
}

interface EditView {
  readonly node: { readonly id: string; readonly name: string };
  readonly settings: CallOutput<"settings.read">;
}

/** One form for each editable setting. */
export function EditSettingsPage({ view, frame }: PageProps<EditView>) {
  const { node: { id, name }, settings } = view;
  const pending = settings.filter(({ isPending }) => isPending).map(({ flag }) => flag);
  return (
    <Page view={frame} title={`Settings of ${name}`} page="nodes" look="narrow">
      <Head
        above={<Crumbs href={`/ui/nodes/${id}`} group={name} here="Settings" />}
        title={`Settings of ${name}.`}
        says="“Reset” returns to the value in skyring.json, or to the default. Addresses, credentials and paths can only be set on the node's machine."
      />
      <FormNotice frame={frame} />
      {pending.length > 0 && (
        <Notice sign="suspect" tone="wanted">
          <p>Restart {name} to apply {listed(pending)}.</p>
          <a class="btn" href={`/ui/node/restart?node=${id}`}>Restart…</a>
        </Notice>
      )}
      <p>
        Set retention, copies and timeouts{" "}
        <a href="/ui/settings#storage">once for the pool</a>, so that all nodes agree.
      </p>
      {settings.map((one) => <Setting node={id} view={one} frame={frame} />)}
      <p class="caption">
        To change the capacity, <a href={`/ui/node?node=${id}&order=resize`}>resize the node</a>.
      </p>
    </Page>
  );
}

function Setting(
  { node, view, frame }: PageProps<EditView["settings"][number]> & { readonly node: string },
) {
  const { flag, help, allowed, value, origin, saved, configured, lockedBy, needsRestart } = view;
  const isFixed = view.isFixed || lockedBy !== undefined;
  const shown = settingValues({ flag, value: configured });
  const form = bindForm(frame, nodeSettingForm, { subject: { node, flag }, shown });
  return (
    <Form {...form.props} look="setting" id={flag}>
      <div>
        <p>{capital(help)}</p>
        {!isFixed && !durationFlags.includes(flag) && <p class="caption">Allowed: {allowed}.</p>}
        <p class="caption said">
          {value === null ? "The default is in effect." : (
            <>
              <b>{spellSettingText(flag, value)}</b> is in effect, from {origin}.
            </>
          )} {lockedBy !== undefined
            ? `It is ${frozenWords(lockedBy)}.`
            : isFixed
            ? "Remove it there to edit it here."
            : needsRestart
            ? "A change needs a restart."
            : "A change applies at once."} Setting name: <code>{flag}</code>
        </p>
      </div>
      {!isFixed && (
        <>
          <SettingField flag={flag} form={form} />
          <span class="acts">
            <SaveButton flag={flag} />
            {saved !== "" && <ResetButton flag={flag} action={resetNodeSettingForm.action} />}
          </span>
        </>
      )}
    </Form>
  );
}
