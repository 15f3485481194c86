// The settings with which a node was started, and where each comes from.

import type { NodeSetting } from "../../../shared/admin/control_message.ts";
import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { capital, counted } from "../base/words.ts";

/** The section on a node's page. `settings` is null if the node does not tell them. */
export function NodeSettings({ settings }: { readonly settings: readonly NodeSetting[] | null }) {
  const given = settings?.filter(({ origin }) => origin !== null) ?? [];
  const others = settings?.filter(({ origin }) => origin === null) ?? [];
  return (
    <Section id="settings" title="Settings" small="set at startup">
      {settings === null && (
        <p class="soft">
          This node's settings are unavailable: it is offline or runs an earlier release.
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
