// Routes the calls of shared/upkeep/admin/node_calls.ts to a local handler or over the control
// channel.

import * as v from "valibot";
import {
  type CallInput,
  type CallName,
  type CallNode,
  type CallOutput,
  nodeCalls,
} from "../../../../shared/upkeep/admin/node_calls.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Control } from "./control.ts";

/** The local implementation of every call. */
export type CallHandlers = {
  readonly [Name in CallName]: (
    input: CallInput<Name>,
  ) => CallOutput<Name> | Promise<CallOutput<Name> | void> | void;
};

interface RouterPorts {
  readonly self: string;
  readonly control: Pick<Control, "ask" | "serveCalls">;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly handlers: CallHandlers;
}

/**
 * The timeouts for read-only and for modifying calls to other nodes. The latter is longer, because
 * such a call may have to test a backup target.
 */
const [readMsMax, changeMsMax] = [8_000, 28_000];

/** Serves the calls of other nodes, and returns the function that makes calls. */
export function routeCalls({ self, control, nodes, handlers }: RouterPorts): CallNode {
  async function handle(name: CallName, input: unknown): Promise<unknown> {
    const parsed = v.safeParse(nodeCalls[name].input, input);
    if (!parsed.success) {
      // Name only the field: the validator's message would quote the value, which may be a secret.
      const field = v.getDotPath(parsed.issues[0]);
      throw new SkyringError("bad_request", `Cannot use this request: "${field}" is not valid`);
    }
    const output = await handlers[name](parsed.output as never);
    return v.parse(nodeCalls[name].output, output === undefined ? {} : output);
  }

  async function send(id: string, name: CallName, input: unknown): Promise<unknown> {
    const node = nodes().find((one) => one.id === id);
    if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
    const refuse = (why: string): SkyringError =>
      new SkyringError("unavailable", `Cannot reach ${node.name}: ${why}`, { retriable: true });
    if (isGone(node.state)) throw refuse("it is offline");
    const timeoutMs = "isRead" in nodeCalls[name] ? readMsMax : changeMsMax;
    const request = { kind: "call", name, json: JSON.stringify(input) } as const;
    const reply = await control.ask(asNodeId(id), request, { timeoutMs }).catch((error) => {
      if (hasCode(error, "unreachable", "timeout", "stopped", "busy")) {
        throw refuse("it is not responding");
      }
      if (!hasCode(error, "bad_message")) throw error;
      const text = `Cannot do this on ${node.name}: it runs version ${node.version}; upgrade it`;
      throw new SkyringError("conflict", text);
    });
    return v.parse(nodeCalls[name].output, reply.kind === "result" && JSON.parse(reply.json));
  }

  control.serveCalls(handle);
  return ((node, name, input) =>
    node === self ? handle(name, input) : send(node, name, input)) as CallNode;
}
