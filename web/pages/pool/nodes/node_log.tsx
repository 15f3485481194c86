// The page with a node's recent log lines, newest first. It refreshes until the user pauses it.

import type { CallInput, CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { SelectField, TextField } from "../../base/fields.tsx";
import { Crumbs, Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { Refusal } from "../../base/picture.tsx";
import { counted, exactTime } from "../../base/words.ts";

/** The data for the log page. `log` is an error message if the node did not respond. */
export interface LogView extends CallInput<"log.read"> {
  readonly node: NodeSnapshot;
  readonly nodes: readonly NodeSnapshot[];
  readonly log: CallOutput<"log.read"> | string;
  readonly isPaused: boolean;
}

const levels = {
  debug: "debug and above",
  info: "info and above",
  warn: "warnings and errors",
  error: "errors",
};
const tones = { debug: "quiet", info: "soft", warn: "is-wanted tone", error: "is-risk tone" };

/** The page that shows a node's log, with filters for level and text. */
export function LogPage({ view, frame }: PageProps<LogView>) {
  const { node, nodes, level, words, isPaused } = view;
  const q = words.join(" ");
  const part = `/ui/part/node/log?${new URLSearchParams({ node: node.id, level, q })}`;
  return (
    <Page view={frame} title={`Log of ${node.name}`} page="nodes">
      <Head
        above={<Crumbs href={`/ui/nodes/${node.id}`} group={node.name} here="Log" />}
        title={isPaused ? `The log of ${node.name}, paused.` : `Following the log of ${node.name}.`}
        says="A node keeps its latest lines in memory, without secrets. Older lines are in the system log of its machine."
      />
      <form action="/ui/node/log" class="tools">
        <SelectField
          label="Node"
          name="node"
          value={node.id}
          options={nodes.map(({ id, name }) => [id, name] as const)}
        />
        <SelectField label="Level" name="level" value={level} options={Object.entries(levels)} />
        <TextField label="Containing" name="q" value={q} />
        <button type="submit" class="btn">{isPaused ? "Follow" : "Filter"}</button>
        {!isPaused && <button type="submit" class="btn" name="paused">Pause</button>}
      </form>
      {isPaused ? <LogPart view={view} /> : (
        <Live part={part}>
          <LogPart view={view} />
        </Live>
      )}
    </Page>
  );
}

/** The list of log lines, which is replaced each time the page refreshes. */
export function LogPart({ view: { log, level, node } }: { readonly view: LogView }) {
  if (typeof log === "string") return <Refusal text={log} />;
  const { lines, matches, hasDebug } = log;
  return (
    <>
      <p class="caption">
        {matches > lines.length && `${lines.length} of `}
        {matches === 0 ? "No lines match." : `${counted(matches, "line")}, newest first.`}{" "}
        {level === "debug" && !hasDebug && (
          <a href={`/ui/node/settings?node=${node.id}#log-level`}>Turn on debug lines</a>
        )}
      </p>
      <ol class="log-lines">
        {lines.map(({ id, at, level, text }) => (
          <li id={`line-${id}`}>
            <span class="quiet">{exactTime(at)}</span> <b class={tones[level]}>{level}</b>{" "}
            <code>{text}</code>
          </li>
        ))}
      </ol>
    </>
  );
}
