// The audit log: who changed users, rights, keys and nodes.

import type { AuditEntry } from "../../../shared/api/people_answers.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { Table } from "../base/table.tsx";
import { exactTime } from "../base/words.ts";

interface AuditView {
  readonly items: readonly AuditEntry[];
  readonly next: string | null;
}

/** Actions that are not listed are shown by their codes. */
const deeds: Readonly<Record<string, string>> = {
  "user.create": "created the user",
  "user.change": "changed the user",
  "user.remove": "removed the user",
  "user.invite": "created a password link for",
  "user.password": "set the password of",
  "user.logout": "revoked all sessions of",
  "login.end": "revoked a session of",
  "login.policy": "changed the login policy",
  "factor.enable": "set up a second factor for",
  "factor.disable": "turned off the second factor of",
  "factor.reset": "reset the second factor of",
  "factor.codes": "replaced the recovery codes of",
  "factor.recover": "used a recovery code of",
  "group.create": "created the group",
  "group.change": "changed the group",
  "group.remove": "deleted the group",
  "key.create": "created a key for",
  "backup.create": "set up a backup to",
  "backup.change": "changed the backup to",
  "backup.remove": "turned off the backup to",
  "backup.cancel": "cancelled a task of the backup to",
  "backup.restore": "started a restore from",
  "backup.keys": "exported the pool's keys for a backup",
  "key.revoke": "revoked a key of",
  "folder.rename": "renamed the folder",
  "folder.share": "shared",
  "folder.unshare": "revoked a permission on",
  "sharing.on": "allowed members to share",
  "sharing.off": "disabled sharing by members",
  "uploads.discard": "discarded the stalled uploads of",
  "folder.pause": "paused access to",
  "folder.resume": "resumed access to",
  "folder.detach": "removed the access and settings of",
  "record.reset": "reset the unreadable record of",
  "pool.setting": "changed the pool setting",
  "edge-key.create": "created the edge key",
  "edge-key.revoke": "revoked the edge key",
  "address.set": "set the pool's address to",
  "repair.limit": "set the repair limit to",
  "notify.set": "set the notification address to",
  "notify.daily": "turned the daily summary",
  "notify.remove": "removed the notification address",
  "node.revoke": "replaced the pool secret, and shut out",
  "revocation.keep": "kept the exposed credential",
  "revocation.discard": "discarded the exposed credential",
  "revocation.done": "completed the revocation step",
  "token.change": "changed the admin token",
  "file.copies": "changed the number of copies of",
  "link.create": "created a link to",
  "link.change": "changed the expiry of a link to",
  "link.end": "revoked a link to",
  "hold.accept": "accepted the mass change in",
  "hold.release": "released the hold after restoring",
  "recovery.start": "started a recovery of",
  "trash.purge": "permanently deleted files in",
  "version.delete": "deleted versions in",
  "sync.answer": "answered a sync question of",
  "certificate.change": "changed the HTTPS certificates",
  "voters.set": "set the number of voters",
  "policy.set": "set the storage policy",
  "policy.unset": "unset the storage policy",
  "network.set": "set the pool's network access to",
  "network.secret": "created the secret of",
  "node.invite": "created an invite for a node",
  "node.leave": "started the removal of the node",
  "node.restart": "restarted",
  "node.setting": "changed a setting of the node",
  "node.start": "started the node",
  "node.kill": "killed the node",
  "node.stop": "stopped the node",
  "node.forget": "forgot the node",
  "node.resize": "resized the node",
};

/** The whole page. */
export function AuditPage({ view: { items, next }, frame }: PageProps<AuditView>) {
  return (
    <Page view={frame} title="Audit log" page="audit">
      <Head
        title={items.length === 0 ? "The audit log is empty." : "Who changed what."}
        says="The log records purges and changes to users, permissions, keys and nodes. It starts when the first user is created, and keeps entries for two years."
      >
        {items.length > 0 && <a class="btn" href="/ui/audit/export" download>Export as CSV</a>}
      </Head>
      {items.length > 0 && (
        <Table
          label="Audit log"
          look="table-stack table-pairs"
          columns={["Time", "Change", "Node"]}
        >
          {items.map(({ at, by, node, action, subject, detail }) => (
            <tr>
              <td class="nowrap quiet">{exactTime(at)}</td>
              <td class="said wraps">
                <b>{by ?? "admin token"}</b> {deeds[action] ?? action} <b>{subject}</b>
                {detail !== "" && `: ${detail}`}
              </td>
              <td class="hide-s">{node}</td>
            </tr>
          ))}
        </Table>
      )}
      {next !== null && (
        <div class="tools block-s">
          <a class="btn" href={`/ui/audit?${new URLSearchParams({ cursor: next })}`}>Next page</a>
        </div>
      )}
    </Page>
  );
}
