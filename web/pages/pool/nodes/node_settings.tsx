// A node's settings with the source of each, and the page that edits some of them.

import type { NodeSetting } from "../../../../shared/upkeep/admin/control_message.ts";
import { Notice, Section } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { capital, counted, listed } from "../../base/words.ts";
import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { Hidden } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";
import {
  ConfirmLowering,
  ResetButton,
  SaveButton,
  SettingField,
  type UnconfirmedSetting,
} from "../settings/setting_fields.tsx";
import { durationFlags, spellSettingText } from "../../../../shared/words/setting_words.ts";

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

interface EditView extends FormOutcome {
  readonly node: { readonly id: string; readonly name: string };
  readonly settings: CallOutput<"settings.read">;
  /** A submitted setting that awaits the admin's confirmation, because it would purge data. */
  readonly unconfirmed: UnconfirmedSetting | undefined;
}

/** One form for each editable setting. */
export function EditSettingsPage({ view, frame }: PageProps<EditView>) {
  const { node: { id, name }, settings, unconfirmed } = view;
  const pending = settings.filter(({ isPending }) => isPending).map(({ flag }) => flag);
  return (
    <Page view={frame} title={`Settings of ${name}`} page="nodes" look="narrow">
      <Head
        above={<Crumbs href={`/ui/nodes/${id}`} group={name} here="Settings" />}
        title={`Settings of ${name}.`}
        says="“Reset” returns to the value in skyring.json, or to the default. Addresses, credentials and paths can only be set on the node's machine."
      />
      {!unconfirmed && <Outcome {...view} />}
      {unconfirmed && (
        <ConfirmLowering
          action="/ui/node/settings"
          back={`/ui/node/settings?node=${id}`}
          fields={{ node: id }}
          setting={unconfirmed}
        />
      )}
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
      {settings.map((
        { flag, help, allowed, value, origin, saved, configured, isFixed, needsRestart },
      ) => (
        <form method="post" action="/ui/node/settings" class="setting" id={flag}>
          <Hidden node={id} flag={flag} />
          <div>
            <p>{capital(help)}</p>
            {!isFixed && !durationFlags.includes(flag) && <p class="caption">Allowed: {allowed}.
            </p>}
            <p class="caption said">
              {value === null ? "The default is in effect." : (
                <>
                  <b>{spellSettingText(flag, value)}</b> is in effect, from {origin}.
                </>
              )} {isFixed
                ? "Remove it there to edit it here."
                : needsRestart
                ? "A change needs a restart."
                : "A change applies at once."} Setting name: <code>{flag}</code>
            </p>
          </div>
          {!isFixed && (
            <>
              <SettingField flag={flag} value={configured} />
              <span class="acts">
                <SaveButton flag={flag} />
                {saved !== "" && <ResetButton flag={flag} />}
              </span>
            </>
          )}
        </form>
      ))}
      <p class="caption">
        To change the capacity, <a href={`/ui/node?node=${id}&order=resize`}>resize the node</a>.
      </p>
    </Page>
  );
}
