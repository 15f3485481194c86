// The settings of the whole pool: notifications, the repair limit and the admin token.

import type { AddressStatus } from "../../../../shared/api/address_answers.ts";
import { formatRate } from "../../../../shared/base/units.ts";
import { Checkbox, InputField, Shown, SizeField } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";
import { CopyField, Section } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";
import type { PoolSetting } from "../../../../shared/api/setting_answers.ts";
import {
  describeSource,
  settingHelp,
  settingLabels,
} from "../../../../shared/words/setting_words.ts";
import { AddressSection } from "./pool_address.tsx";
import {
  ConfirmLowering,
  ResetButton,
  SaveButton,
  SettingField,
  type UnconfirmedSetting,
} from "./setting_fields.tsx";

interface SettingsView {
  readonly address: AddressStatus;
  readonly settings: readonly PoolSetting[];
  /** A submitted value that awaits confirmation. */
  readonly toConfirm: UnconfirmedSetting | undefined;
  /** The hosts of the pool's address, and of this node's --notify. The rest may be a secret. */
  readonly notify: { readonly pool: string | undefined; readonly own: string | undefined };
  /** The pool's repair limit and this node's --repair-rate, in bytes per second. */
  readonly repair: { readonly pool: number | null; readonly own: number | undefined };
  /** A token that is not in use yet, if the visitor has asked for one. */
  readonly newToken: string | null;
  /** After a change of the token: the nodes that have not confirmed it. */
  readonly unconfirmed: readonly string[] | null;
  readonly outcome: FormOutcome;
}

/** The whole page. */
export function SettingsPage({ view, frame }: PageProps<SettingsView>) {
  const { unconfirmed, outcome } = view;
  return (
    <Page view={frame} title="Settings" page="settings" look="settings">
      <Head
        title="Pool settings"
        says={
          <>
            These settings apply to the whole pool. Each node has{" "}
            <a href={`/ui/nodes/${frame.node.id}#settings`}>its own settings</a>, too.
          </>
        }
      />
      <Outcome
        refusal={view.toConfirm ? null : outcome.refusal}
        told={unconfirmed === null ? outcome.told : changedWords(unconfirmed)}
      />
      {view.toConfirm && (
        <ConfirmLowering
          action="/ui/settings/storage"
          back="/ui/settings"
          setting={view.toConfirm}
        />
      )}
      <Notifications {...view.notify} node={frame.node.name} />
      <Storage settings={view.settings} />
      <AddressSection {...view.address} />
      <RepairLimit {...view.repair} node={frame.node.name} />
      <Section id="token" title="Admin token">
        <p class="block-end">
          The admin token grants full access. Creating a new one revokes the earlier tokens on all
          nodes and logs out their sessions. Users and their keys are not affected. After an admin
          has left or a gateway was retired, <a href="/ui/revoke">replace the pool secret too</a>.
        </p>
        {view.newToken === null
          ? (
            <form method="post" action="/ui/settings/token#token">
              <button type="submit" class="btn">New admin token…</button>
            </form>
          )
          : <TokenForm token={view.newToken} />}
      </Section>
    </Page>
  );
}

function Notifications({ pool, own, node }: SettingsView["notify"] & { readonly node: string }) {
  const host = own ?? pool;
  return (
    <Section id="notifications" title="Notifications">
      <p class="block-end">
        <b>{host === undefined ? "Notifications are off." : `Problems are posted to ${host}.`}</b>
        {" "}
        The pool reports new and resolved problems to one address: an ntfy topic, or a Slack,
        Discord or Mattermost webhook. The address may contain a secret, so only its host is shown.
      </p>
      {own !== undefined && (
        <p class="block-end">
          <b>{node} was started with an address of its own, and posts to {own}.</b>{" "}
          The address below applies to nodes without their own.
        </p>
      )}
      <form method="post" action="/ui/settings/notify" class="tools">
        <InputField
          label={pool === undefined ? "Address" : `New address to replace ${pool}`}
          type="url"
          name="url"
          placeholder="https://ntfy.sh/my-topic"
          autocomplete="off"
          required
          grows
        />
        <button type="submit" class="btn btn-main">Save</button>
      </form>
      {(pool ?? own) !== undefined && (
        <form method="post" action="/ui/settings/notify/test" class="acts">
          <button type="submit" class="btn">Send a test message</button>
          {pool !== undefined && (
            <button type="submit" class="btn" formaction="/ui/settings/notify/remove">
              Remove the address
            </button>
          )}
        </form>
      )}
    </Section>
  );
}

function Storage({ settings }: Pick<SettingsView, "settings">) {
  return (
    <Section id="storage" title="Retention, copies and timeouts">
      <p>
        A change applies to all nodes at once. Until you save a value, each node uses its own flag
        or the default. To change the copies of existing files, set a{" "}
        <a href="/ui/policies">storage policy</a>.
      </p>
      {settings.map((one) => (
        <form method="post" action="/ui/settings/storage" class="setting">
          <input type="hidden" name="flag" value={one.name} />
          <div>
            <p>{settingHelp[one.name]}.</p>
            <p class="caption said">
              <code>{one.name}</code>
              {(one.source !== "node" || one.differing.length > 0) && `: ${describeSource(one)}.`}
            </p>
          </div>
          <SettingField flag={one.name} value={one.value} />
          <span class="acts">
            <SaveButton flag={one.name} />
            {one.source !== "node" && <ResetButton flag={one.name} />}
            {(one.source === "merge" || one.source === "node" && one.differing.length > 0) && (
              <button type="submit" class="btn btn-bare" name="pin" value="1">
                Use on all nodes<span class="sr">: {settingLabels[one.name]}</span>
              </button>
            )}
          </span>
        </form>
      ))}
    </Section>
  );
}

function RepairLimit({ pool, own, node }: SettingsView["repair"] & { readonly node: string }) {
  const rate = pool === null ? "" : typedRate(pool);
  return (
    <Section id="repair" title="Repair limit">
      <p class="block-end">
        Repair slows down by itself when it delays other traffic between sites. {pool === null
          ? "You can also set a fixed limit."
          : <b>Each node is also limited to {describeRate(pool)}.</b>}
      </p>
      {own !== undefined && (
        <p class="block-end">
          {node} was started with a limit of {describeRate(own)}. The lower limit applies.
        </p>
      )}
      <form method="post" action="/ui/settings/repair" class="tools">
        <SizeField
          label="Download rate per node"
          name="rate"
          value={rate}
          placeholder="no limit; for example 5Mbit/s"
          grows
        />
        <Shown field="rate" value={rate} />
        <button type="submit" class="btn">Set the limit</button>
      </form>
      {pool !== null && (
        <form method="post" action="/ui/settings/repair" class="acts">
          <button type="submit" class="btn" name="rate" value="">Remove the limit</button>
        </form>
      )}
    </Section>
  );
}

/** A rate as its admin probably typed it. */
function typedRate(bytesPerSecond: number): string {
  const megabits = bytesPerSecond / 125_000;
  return Number.isInteger(megabits) ? `${megabits}Mbit/s` : formatRate(bytesPerSecond);
}

/** Formats a rate in bytes per second and in Mbit/s, the unit that internet providers use. */
function describeRate(bytesPerSecond: number): string {
  return `${formatRate(bytesPerSecond)} (${Number((bytesPerSecond / 125_000).toFixed(1))} Mbit/s)`;
}

/** The token is shown before it holds, so that a lost answer locks nobody out. */
function TokenForm({ token }: { readonly token: string }) {
  return (
    <form method="post" action="/ui/token" class="stack">
      <input type="hidden" name="token" value={token} />
      <CopyField label="The new token (shown only once)" value={token} />
      <Checkbox required>
        <span>I have saved it</span>
      </Checkbox>
      <div class="acts">
        <button type="submit" class="btn btn-risk">Use the new token</button>
        <a class="btn" href="/ui/settings">Keep the current token</a>
      </div>
    </form>
  );
}

function changedWords(unconfirmed: readonly string[]): string {
  const late = unconfirmed.length === 0
    ? ""
    : ` The old token still works at ${listed(unconfirmed)}. Offline nodes get the new token ` +
      "when they return, unless they run with --control self.";
  return "The pool has the new token. Give it to your programs, and to other gateways and edge " +
    `nodes.${late}`;
}
