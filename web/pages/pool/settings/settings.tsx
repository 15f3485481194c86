// The settings of the whole pool: notifications, the repair limit and the admin token.

import type { AddressStatus } from "../../../../shared/api/address_answers.ts";
import { formatRate } from "../../../../shared/base/units.ts";
import { Checkbox, InputField, TextField } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { CopyField, Section } from "../../base/picture.tsx";
import type { PoolSetting } from "../../../../shared/api/setting_answers.ts";
import {
  describeSource,
  frozenWords,
  settingHelp,
  settingLabels,
  spellSettingText,
} from "../../../../shared/words/setting_words.ts";
import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import {
  lockSensitiveFlags,
  sleepGraceDays,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import { exactTime } from "../../base/words.ts";
import { AddressSection } from "./pool_address.tsx";
import { ResetButton, SaveButton, SettingField, settingValues } from "./setting_fields.tsx";
import {
  dailyNotifyForm,
  notifyForm,
  offerTokenForm,
  poolSettingForm,
  removeNotifyForm,
  repairLimitForm,
  resetSettingForm,
  testNotifyForm,
  useTokenForm,
} from "./setting_forms.ts";
import { ActionButton, bindForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import { resultOf } from "../../base/form_spec.ts";
import { summaryHour } from "../../../../shared/upkeep/health/daily_summary.ts";

/** A replaced notification address that still receives changes to backups. */
export type FormerReceiver = CallOutput<"backup.formerReceivers">[number];

interface SettingsView {
  /** The bucket whose object lock freezes copies and timeouts. */
  readonly lockedBy?: string | undefined;
  readonly address: AddressStatus;
  readonly settings: readonly PoolSetting[];
  /** The hosts of the pool's address, and of this node's --notify. The rest may be a secret. */
  readonly notify: {
    readonly pool: string | undefined;
    readonly own: string | undefined;
    readonly isDaily?: boolean;
    readonly former?: readonly FormerReceiver[];
  };
  /** The pool's repair limit and this node's --repair-rate, in bytes per second. */
  readonly repair: { readonly pool: number | null; readonly own: number | undefined };
}

/** The whole page. */
export function SettingsPage({ view, frame }: PageProps<SettingsView>) {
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
      <FormNotice frame={frame} />
      <Notifications view={view.notify} frame={frame} />
      <Storage view={view} frame={frame} />
      <AddressSection view={view.address} frame={frame} />
      <RepairLimit view={view.repair} frame={frame} />
      <Section id="token" title="Admin token">
        <p class="block-end">
          The admin token grants full access. Creating a new one revokes the earlier tokens on all
          nodes and logs out their sessions. Users and their keys are not affected. After an admin
          has left or a gateway was retired, <a href="/ui/revoke">replace the pool secret too</a>.
        </p>
        <TokenForm frame={frame} />
      </Section>
    </Page>
  );
}

function Notifications(
  { view: { pool, own, isDaily, former = [] }, frame }: PageProps<SettingsView["notify"]>,
) {
  const form = bindForm(frame, notifyForm, {});
  const host = own ?? pool;
  const off = former.length > 0 ? "Problems are not posted anywhere." : "Notifications are off.";
  return (
    <Section id="notifications" title="Notifications">
      <p class="block-end">
        <b>{host === undefined ? off : `Problems are posted to ${host}.`}</b>{" "}
        The pool reports new and resolved problems to one address: an ntfy topic, or a Slack,
        Discord or Mattermost webhook. The address may contain a secret, so only its host is shown.
      </p>
      {former.map(({ host, until }) => (
        <p class="block-end">
          <b>The former address at {host} receives changes to backups until {exactTime(until)},</b>
          {" "}
          so that nobody can alter a backup unnoticed.
        </p>
      ))}
      {own !== undefined && (
        <p class="block-end">
          <b>{frame.node.name} was started with an address of its own, and posts to {own}.</b>{" "}
          The address below applies to nodes without their own.
        </p>
      )}
      <Form {...form.props} look="tools">
        <InputField
          label={pool === undefined ? "Address" : `New address to replace ${pool}`}
          type="url"
          {...form.text("url")}
          placeholder="https://ntfy.sh/my-topic"
          autocomplete="off"
          required
          grows
        />
        <button type="submit" class="btn btn-main">Save</button>
      </Form>
      {(pool ?? own) !== undefined && (
        <Form {...buttonForm(testNotifyForm, {})} look="acts">
          <button type="submit" class="btn">Send a test message</button>
          {pool !== undefined && (
            <button type="submit" class="btn" formaction={removeNotifyForm.action}>
              Remove the address
            </button>
          )}
        </Form>
      )}
      {pool !== undefined && (
        <Form {...buttonForm(dailyNotifyForm, { isDaily: !isDaily })} look="acts">
          <button type="submit" class="btn">{isDaily ? "Stop the" : "Send a"} daily summary</button>
          <span class="caption">
            It is sent at{" "}
            {summaryHour}:00 in the time zone of the sending node's machine. If it does not arrive,
            the whole pool may be down.
          </span>
        </Form>
      )}
    </Section>
  );
}

function Storage({ view: { settings, lockedBy }, frame }: PageProps<SettingsView>) {
  return (
    <Section id="storage" title="Retention, copies and timeouts">
      <p>
        A change applies to all nodes at once. Until you save a value, each node uses its own flag
        or the default. To change the copies of existing files, set a{" "}
        <a href="/ui/policies">storage policy</a>.
      </p>
      {settings.map((one) => <Setting view={{ ...one, lockedBy }} frame={frame} />)}
    </Section>
  );
}

function Setting({ view, frame }: PageProps<PoolSetting & Pick<SettingsView, "lockedBy">>) {
  const { name: flag, value, source, differing } = view;
  const lockedBy = lockSensitiveFlags.includes(flag) ? view.lockedBy : undefined;
  // Object lock still allows the failure timeouts that suit machines that sleep.
  if (lockedBy !== undefined && flag !== "grace") {
    return (
      <div class="setting">
        <div>
          <p>{settingHelp[flag]}.</p>
          <p class="caption said">
            <code>{flag}</code>: {frozenWords(lockedBy)}.
          </p>
        </div>
        <p>
          {settingLabels[flag]}: <b>{spellSettingText(flag, value)}</b>
        </p>
      </div>
    );
  }
  const shown = settingValues({ flag, value });
  const form = bindForm(frame, poolSettingForm, { subject: { flag }, shown });
  return (
    <Form {...form.props} look="setting">
      <div>
        <p>{settingHelp[flag]}.</p>
        <p class="caption said">
          <code>{flag}</code>
          {(source !== "node" || differing.length > 0) && `: ${describeSource(view)}.`}
        </p>
        {lockedBy !== undefined && (
          <p class="caption said">
            The object lock of bucket {lockedBy} allows only {sleepGraceDays.min} to{" "}
            {sleepGraceDays.max} days, and no lower value than a chosen one.
          </p>
        )}
      </div>
      <SettingField flag={flag} form={form} />
      <span class="acts">
        <SaveButton flag={flag} />
        {source !== "node" && <ResetButton flag={flag} action={resetSettingForm.action} />}
        {(source === "merge" || source === "node" && differing.length > 0) && (
          <button type="submit" class="btn btn-bare" name="pin" value="1">
            Use on all nodes<span class="sr">: {settingLabels[flag]}</span>
          </button>
        )}
      </span>
    </Form>
  );
}

function RepairLimit({ view: { pool, own }, frame }: PageProps<SettingsView["repair"]>) {
  const form = bindForm(frame, repairLimitForm, { shown: { rate: typedRate(pool) } });
  return (
    <Section id="repair" title="Repair limit">
      <p class="block-end">
        Repair slows down by itself when it delays other traffic between sites. {pool === null
          ? "You can also set a fixed limit."
          : <b>Each node is also limited to {describeRate(pool)}.</b>}
      </p>
      {own !== undefined && (
        <p class="block-end">
          {frame.node.name} was started with a limit of{" "}
          {describeRate(own)}. The lower limit applies.
        </p>
      )}
      <Form {...form.props} look="tools">
        <TextField
          label="Download rate per node"
          {...form.text("rate")}
          placeholder="no limit; for example 5Mbit/s"
          grows
        />
        <button type="submit" class="btn">Set the limit</button>
      </Form>
      {pool !== null && (
        <Form {...buttonForm(repairLimitForm, { rate: "" })} look="acts">
          <button type="submit" class="btn">Remove the limit</button>
        </Form>
      )}
    </Section>
  );
}

/** A rate as its admin probably typed it. */
export function typedRate(bytesPerSecond: number | null): string {
  if (bytesPerSecond === null) return "";
  const megabits = bytesPerSecond / 125_000;
  return Number.isInteger(megabits) ? `${megabits}Mbit/s` : formatRate(bytesPerSecond);
}

/** Formats a rate in bytes per second and in Mbit/s, the unit that internet providers use. */
function describeRate(bytesPerSecond: number): string {
  return `${formatRate(bytesPerSecond)} (${Number((bytesPerSecond / 125_000).toFixed(1))} Mbit/s)`;
}

/** The token is shown before it takes effect, so that a lost response locks nobody out. */
function TokenForm({ frame }: Pick<PageProps<unknown>, "frame">) {
  const shown = { token: resultOf(frame, offerTokenForm) ?? "" };
  const form = bindForm(frame, useTokenForm, { shown });
  const token = form.text("token").value;
  if (token === "") {
    return <ActionButton spec={offerTokenForm} given={{}}>New admin token…</ActionButton>;
  }
  return (
    <Form {...form.props} look="stack">
      <input type="hidden" name="token" value={token} />
      <CopyField label="The new token (shown only once)" value={token} />
      <Checkbox required>
        <span>I have saved it</span>
      </Checkbox>
      <div class="acts">
        <button type="submit" class="btn btn-risk">Use the new token</button>
        <a class="btn" href="/ui/settings">Keep the current token</a>
      </div>
    </Form>
  );
}
