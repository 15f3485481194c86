// Maintenance: what `doctor` finds from this node, and the work that an admin can start by hand.

import type { Finding } from "../../../../shared/upkeep/health/finding.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { Checkbox } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { Command, Glyph, Section } from "../../base/picture.tsx";
import { capital, cliCommand, counted, exactTime, listed } from "../../base/words.ts";
import { Advice } from "./advice.tsx";
import { bindForm, type BoundForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";
import { collectForm } from "../../base/collect_form.ts";

/** "Read all blocks". */
export const readAllForm = {
  action: "/ui/forms/maintenance/read",
  subject: [],
  fields: {},
} as const satisfies FormSpec;

interface MaintenanceView {
  readonly findings: readonly Finding[];
  /** When the next daily maintenance starts. */
  readonly nextAt: number;
}

/** The worst comes first. */
const looks: Readonly<Record<Finding["state"], readonly [Sign, Tone]>> = {
  bad: ["dead", "risk"],
  warning: ["suspect", "wanted"],
  good: ["seeding", "held"],
};

/** The whole page. */
export function MaintenancePage({ view, frame }: PageProps<MaintenanceView>) {
  const those = (state: string) => view.findings.filter((one) => one.state === state);
  const found = ([["bad", "fault"], ["warning", "warning"]] as const)
    .flatMap(([state, noun]) => those(state).length > 0 ? counted(those(state).length, noun) : []);
  return (
    <Page view={frame} title="Maintenance" page="maintenance" look="settings">
      <Head
        title={`The check found ${listed(found) || "no problems"}.`}
        says={`${frame.node.name} has just checked the pool and its connection to each node.`}
      >
        <a class="btn" href="/ui/maintenance">Check again</a>
      </Head>
      <FormNotice frame={frame} />
      <ul class="findings" aria-label="Findings">
        {Object.keys(looks).flatMap(those).map((finding) => <FindingRow {...finding} />)}
      </ul>
      <Section id="heal" title="Missing and damaged copies">
        <p class="block-end">
          The pool repairs itself automatically. Healing fetches missing blocks immediately. Reading
          all blocks also finds corrupt ones, and may take hours.
        </p>
        <Form {...buttonForm(readAllForm, {})} look="acts">
          <HealButton />
          <button type="submit" class="btn">Read all blocks</button>
          <span role="status" data-heal-says></span>
        </Form>
      </Section>
      <Section id="daily" title="Daily maintenance">
        <p>
          An idle pool scrubs and cleans up once a day, next on {exactTime(view.nextAt)}.{" "}
          <a href="/ui/settings#storage">Change the time</a>
        </p>
      </Section>
      <Collect form={bindForm(frame, collectForm, {})} />
    </Page>
  );
}

/** It needs a script, which shows the progress in the element `data-heal-says`. */
export function HealButton() {
  return (
    <>
      <button type="button" class="btn btn-main" data-heal hidden>Heal now</button>
      <noscript>
        <Command text={cliCommand("heal")} />
      </noscript>
    </>
  );
}

function FindingRow({ state, what, found, todo, wording }: Finding) {
  const [sign, tone] = looks[state];
  return (
    <li>
      <Glyph sign={sign} tone={tone} />
      <b>
        {capital(what)}
        <span class="sr">: {state}</span>
      </b>
      <span>
        {found}
        {todo !== undefined && (
          <span class="soft">
            <Advice text={wording ?? capital(todo)} />
          </span>
        )}
      </span>
    </li>
  );
}

function Collect({ form }: { readonly form: BoundForm<typeof collectForm> }) {
  return (
    <Section id="collect" title="Unused blocks">
      <p class="block-end">
        Blocks that no file, version or trash uses any more are deleted after a while. You can free
        their space now.
      </p>
      <Form {...form.props} look="stack">
        <Checkbox {...form.box("force")}>
          <span>
            Also delete the blocks of files whose metadata was lost through database damage. Those
            files can then no longer be rescued.
          </span>
        </Checkbox>
        <div class="acts">
          <button type="submit" class="btn">Delete unused blocks</button>
        </div>
      </Form>
    </Section>
  );
}
