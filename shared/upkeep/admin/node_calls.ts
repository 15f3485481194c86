// The remote procedure calls behind the dashboard's pages for logs, settings, restarts and backups.
// Any node may serve such a page, so it uses these calls to reach the node that has the data.

import * as v from "valibot";
import { accessWays } from "./access_recipes.ts";
import { transferShape } from "../../access/memory/transfer.ts";
import { publicPlanShape, scheduleShape, taskShape } from "../../backup/backup_plan.ts";

const [text, number, flag, nothing] = [v.string(), v.number(), v.boolean(), v.object({})];
const level = v.picklist(["debug", "info", "warn", "error"]);
const plan = { id: text };
/** The login for a backup target. `credentials` may have any format of `--secret-file`. */
const login = { keyId: text, credentials: text };
const draft = v.object({ draft: text, target: text, recoveryFile: text, notes: v.array(text) });
const startCommand = v.object({
  kind: v.picklist(["terminal", "service", "older service", "container"]),
  command: text,
  /** Environment variables that the admin must set first, since their values are not shown. */
  variables: v.array(text),
});
/** The command that restarts the nodes of a machine. */
export type StartCommand = v.InferOutput<typeof startCommand>;
const httpsMode = v.nullable(v.picklist(["https", "https-lan", "tls-cert"]));
const switches = v.object({ network: flag, httpsLan: flag });
const networkChange = v.object({
  ...switches.entries,
  /** The IDs of the nodes that leave first, because they share a disk with another. */
  retire: v.optional(v.array(text)),
  sharesDisks: v.optional(flag),
});
/** A node's network settings, and what the switches in the call's input would do to them. */
const networkState = v.object({
  bootId: text,
  /** Always true. Nodes of 0.11.0 require it. */
  hasSecret: v.optional(flag),
  /** Whether it listens beyond loopback. */
  isOpen: flag,
  /** Whether it runs with --public. */
  isPublic: flag,
  mode: httpsMode,
  saved: switches,
  /** The switches that this start uses. */
  inEffect: switches,
  /** Why this start has fallen back to loopback. */
  failure: v.nullable(text),
  needsRestart: flag,
  /** Why the switches would not have their whole effect. */
  obstacle: v.nullable(text),
  isSwitchable: flag,
  /** False with `--control self`. */
  obeysOthers: flag,
  /** What turning a trial into a real pool needs to know. */
  setup: v.optional(v.object({
    /** The same for all nodes on one disk of one machine. */
    disk: text,
    /** What the nodes on that disk could share; null unless the node has the trial's capacity. */
    budgetBytes: v.nullable(number),
    /** Whether it runs alone in a terminal, and has no backup that would end with it. */
    mayRetire: flag,
    /** The command that installs it as a service, if it runs in a terminal. */
    serviceCommand: v.nullable(text),
  })),
});

/** What "Open to my network" saves on each node. */
export type NetworkSwitches = v.InferOutput<typeof switches>;

/**
 * The input and output schemas of each remote call. A node started with `--control self` accepts
 * only read-only (`isRead`) calls from other nodes.
 */
export const nodeCalls = {
  /** Uses up a login code. It changes no setting, so `--control self` allows it. */
  "login.redeem": { isRead: true, input: v.object({ code: text }), output: flag },
  /** Finds a request of `skyring connect` by its user code. */
  "device.find": {
    isRead: true,
    input: v.object({ code: text }),
    output: v.nullable(v.object({ computer: text, from: text, id: text })),
  },
  "log.read": {
    isRead: true,
    input: v.object({ level, words: v.array(text) }),
    output: v.object({
      /** The matching log lines, newest first. */
      lines: v.array(v.object({ id: number, at: number, level, text })),
      matches: number,
      hasDebug: flag,
    }),
  },
  "settings.read": {
    isRead: true,
    input: nothing,
    output: v.array(v.object({
      flag: text,
      help: text,
      allowed: text,
      /** The value saved in the dashboard; empty if there is none. */
      saved: text,
      /** The value after the next start, even if it is the default. */
      configured: text,
      /** The setting's effective value and its source. Both are null if the default applies. */
      value: v.nullable(text),
      origin: v.nullable(text),
      /** True if a flag or an environment variable overrides the value saved in the dashboard. */
      isFixed: flag,
      /** The bucket whose object lock freezes the setting. */
      lockedBy: v.optional(text),
      needsRestart: flag,
      isPending: flag,
    })),
  },
  /** The node's own values of the pool-wide settings, by flag. */
  "settings.own": {
    isRead: true,
    input: nothing,
    output: v.record(text, v.object({ value: number, isPinned: flag })),
  },
  "settings.save": {
    input: v.object({
      flag: text,
      /** What refusals call the setting, instead of its flag. */
      label: v.optional(text),
      value: v.pipe(text, v.maxLength(128)),
      isConfirmed: flag,
    }),
    output: nothing,
  },
  /** The command that restarts the nodes of this machine with one more data folder. */
  "disk.command": {
    isRead: true,
    input: v.object({ folder: v.pipe(text, v.maxLength(1_024)), bytes: v.optional(number) }),
    /** Nodes of 0.11.0 require `setsSize`, which is always true. */
    output: v.object({ ...startCommand.entries, setsSize: v.optional(flag) }),
  },
  /** The command that restarts the nodes of this machine with other flags for HTTPS. */
  "https.command": {
    isRead: true,
    input: v.object({ way: v.picklist(accessWays), name: v.pipe(text, v.maxLength(253)) }),
    output: v.object({
      /** Null if the node already has the right settings. */
      restart: v.nullable(v.object({
        flags: v.array(text),
        /** Conflicting settings that the command cannot remove, such as those of a file. */
        unset: v.array(text),
        /** Null in a cluster, whose nodes do not know its command. */
        start: v.nullable(startCommand),
      })),
      /** The ports of --https after that restart. */
      ports: v.object({ redirectPort: v.number(), httpsPort: v.number() }),
      /** The flag with which the node serves HTTPS now. */
      mode: httpsMode,
      /** The node's URL on its own machine. */
      localUrl: text,
    }),
  },
  "network.read": { isRead: true, input: switches, output: networkState },
  "network.save": { input: switches, output: nothing },
  /** Previews "Open to my network" for every node, with the reason if it would be refused. */
  "network.plan": {
    isRead: true,
    input: switches,
    output: v.object({
      refusal: v.nullable(text),
      nodes: v.array(v.object({
        id: text,
        name: text,
        takesPart: flag,
        obstacle: v.nullable(text),
        state: v.nullable(networkState),
      })),
      /** A trial's nodes that wait in a failure drill, or have exited and were expelled. */
      killed: v.array(v.object({ id: text, name: text, isWaiting: flag, mayRetire: flag })),
    }),
  },
  /** Divides the disk among the nodes that run on it. A chosen capacity stays. */
  "capacity.share": { input: nothing, output: nothing },
  "network.job": { input: networkChange, output: v.object({ id: text }) },
  /** The size of the blocks that await deletion, and when the last is due; 0 if there are none. */
  "blocks.unused": {
    isRead: true,
    input: nothing,
    output: v.object({ bytes: number, isEstimate: flag, dueAt: number }),
  },
  /** The running transfers, or those of the user with this ID. */
  "transfers.read": {
    isRead: true,
    input: v.object({ user: v.optional(text) }),
    output: v.object({ items: v.array(transferShape), omitted: number }),
  },
  /** Times a disk sync. `block` is ignored: the caller times its way there. */
  "timing.probe": {
    isRead: true,
    input: v.object({ block: text }),
    output: v.object({ syncMs: number }),
  },
  "restart.state": {
    isRead: true,
    input: nothing,
    output: v.object({ bootId: text, isReady: flag, seesAll: flag, hasJob: flag }),
  },
  /** Restarts the node only if `bootId` is its current boot ID, so the call is idempotent. */
  "restart.now": { input: v.object({ bootId: text }), output: nothing },
  "restart.job": { input: v.object({ node: v.optional(text) }), output: nothing },
  "backup.status": {
    isRead: true,
    input: nothing,
    output: v.object({
      allowedFolder: v.optional(text),
      /** Absent in release 0.10, which restores only the files. */
      restoresPool: v.optional(flag),
      plans: v.array(v.object({
        ...publicPlanShape.entries,
        isDisk: flag,
        nextRunAt: number,
        progress: v.optional(v.object({ label: text, done: number, total: v.optional(number) })),
      })),
    }),
  },
  /** The hosts of replaced notification addresses that still receive changes to backups. */
  "backup.formerReceivers": {
    isRead: true,
    input: nothing,
    output: v.array(v.object({ host: text, until: number })),
  },
  "backup.test": {
    input: v.object({
      ...scheduleShape.entries,
      ...login,
      isDisk: flag,
      target: text,
      region: text,
      key: text,
    }),
    output: draft,
  },
  "backup.draft": { input: v.object({ draft: text }), output: draft },
  "backup.create": { input: v.object({ draft: text, key: text }), output: nothing },
  "backup.change": {
    input: v.object({ ...plan, ...scheduleShape.entries, ...login }),
    output: nothing,
  },
  "backup.remove": { input: v.object(plan), output: nothing },
  "backup.start": { input: v.object({ ...plan, task: taskShape }), output: nothing },
  "backup.cancel": { input: v.object(plan), output: nothing },
  /** Lists a folder in a backup run. Returns null while that run is still loading. */
  "backup.browse": {
    isRead: true,
    input: v.object({ ...plan, at: v.optional(number), prefix: text, after: text }),
    output: v.nullable(v.object({
      runs: v.array(number),
      at: number,
      entries: v.array(v.object({ name: text, files: number, bytes: number })),
      hasMore: flag,
      isDamaged: flag,
      isCheckpoint: v.optional(flag),
    })),
  },
} as const;

export type CallName = keyof typeof nodeCalls;
export type CallInput<Name extends CallName> = v.InferOutput<typeof nodeCalls[Name]["input"]>;
export type CallOutput<Name extends CallName> = v.InferOutput<typeof nodeCalls[Name]["output"]>;

/** Runs a call on the node with this ID, which may be the local one. @throws {SkyringError} */
export type CallNode = <Name extends CallName>(
  node: string,
  name: Name,
  input: CallInput<Name>,
) => Promise<CallOutput<Name>>;
