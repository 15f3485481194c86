// The page of `deno task playground`: a small Chord ring, and buttons for each event of its
// protocol. It works without scripts.

import { raw } from "hono/html";
import { lessonRing } from "../../../charts/lesson_ring.ts";
import { Hidden, InputField } from "../../base/fields.tsx";
import { LonePage } from "../../base/lone_page.tsx";

/** A pointer of a node, and whether a node is there. */
interface Pointer {
  readonly at: number;
  readonly lives: boolean;
}

export interface LessonNode {
  readonly at: number;
  readonly predecessor: Pointer;
  readonly successors: readonly Pointer[];
  /** The node that its next stabilisation asks, before its successor. */
  readonly candidate: number | null;
  /** The node that follows `start`; null while it is not looked up. */
  readonly fingers: readonly { readonly start: number; readonly at: number | null }[];
}

export interface LessonView {
  readonly bits: number;
  readonly successors: number;
  /** In the order of the ring. */
  readonly nodes: readonly LessonNode[];
  /** A place on the ring, free or not. */
  readonly selected: number | null;
  readonly waiting: readonly { readonly to: number; readonly from: number }[];
  readonly isRight: boolean;
  readonly lookup: {
    readonly key: number;
    readonly path: readonly { readonly at: number; readonly answered: boolean }[];
    readonly owner: number | null;
  } | null;
  /** What happened, the newest first. */
  readonly log: readonly string[];
}

/** The whole document. */
export function PlaygroundPage({ view }: { readonly view: LessonView }) {
  const node = view.nodes.find(({ at }) => at === view.selected);
  return (
    <LonePage title="Chord ring tutorial">
      <main class="lesson">
        <section>
          <h1>{view.isRight ? "Every pointer is right." : "The ring is stabilizing."}</h1>
          <p>
            A Chord ring with {2 ** view.bits}{" "}
            positions. A key belongs to the first node at or after its position.
          </p>
          {raw(lessonRing({
            places: 2 ** view.bits,
            nodes: view.nodes.map(({ at }) => at),
            selected: view.selected,
            successors: node?.successors.map(({ at }) => at) ?? [],
            fingers: node?.fingers.flatMap(({ at }) => at ?? []) ?? [],
            path: view.lookup?.path.map(({ at }) => at) ?? [],
            key: view.lookup?.key ?? null,
          }))}
        </section>
        <section>
          <div class="acts">
            <Act view={view} kind="next" label="Next event" isMain />
            <Act view={view} kind="round" label="Run a full round" />
          </div>
          <NodeRows view={view} />
          <Selected view={view} node={node} />
          <h2>What happened</h2>
          <ol class="lesson-log" aria-live="polite">
            {view.log.map((line) => <li>{line}</li>)}
          </ol>
        </section>
        <section class="lesson-wide">
          <NewRing view={view} />
        </section>
      </main>
    </LonePage>
  );
}

function Act({ view, kind, label, isMain = false, at }: {
  readonly view: LessonView;
  readonly kind: string;
  readonly label: string;
  readonly isMain?: boolean;
  readonly at?: number;
}) {
  return (
    <form method="post" action={addressOf(view)}>
      <input type="hidden" name="kind" value={kind} />
      {at !== undefined && <input type="hidden" name="at" value={String(at)} />}
      <button type="submit" class={isMain ? "btn btn-main" : "btn"}>{label}</button>
    </form>
  );
}

function addressOf({ selected }: LessonView): string {
  return selected === null ? "/" : `/?at=${selected}`;
}

function Selected(
  { view, node }: { readonly view: LessonView; readonly node: LessonNode | undefined },
) {
  const { selected } = view;
  if (selected === null) {
    return (
      <>
        <h2>Change the ring</h2>
        <p>Select a node, or a free position for a new one.</p>
      </>
    );
  }
  if (node === undefined) {
    return (
      <>
        <h2>Position {selected} is free</h2>
        <Act view={view} kind="join" at={selected} label={`A node joins at ${selected}`} />
      </>
    );
  }
  return (
    <>
      <h2>Node {selected}</h2>
      <p>Its thick line leads to its successor, the others to its fingers.</p>
      <div class="acts">
        <Act view={view} kind="stabilise" at={selected} label="Stabilize" />
        <Act view={view} kind="finger" at={selected} label="Look up a finger" />
        <Act view={view} kind="fail" at={selected} label="Fail" />
      </div>
      <form method="post" action={addressOf(view)} class="lesson-form">
        <Hidden kind="lookup" at={String(selected)} />
        <InputField
          label="Look up key"
          required
          name="key"
          type="number"
          min="0"
          max={2 ** view.bits - 1}
          value={String(view.lookup?.key ?? 0)}
        />
        <button type="submit" class="btn">Follow it</button>
      </form>
      <table>
        <thead>
          <tr>
            <th scope="col">Finger</th>
            <th scope="col">Follows</th>
            <th scope="col">Node</th>
          </tr>
        </thead>
        <tbody>
          {node.fingers.map(({ start, at }, index) => (
            <tr>
              <td>{index}</td>
              <td>{start}</td>
              <td>{at ?? "not looked up"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

function NodeRows({ view }: { readonly view: LessonView }) {
  const shown = ({ at, lives }: Pointer) => lives ? <span>{at}</span> : <s>{at}</s>;
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">Node</th>
          <th scope="col">Predecessor</th>
          <th scope="col">Successors</th>
          <th scope="col">Asks next</th>
          <th scope="col">Notified by</th>
        </tr>
      </thead>
      <tbody>
        {view.nodes.map((node) => (
          <tr>
            <td>
              <a href={`/?at=${node.at}`}>{node.at}</a>
            </td>
            <td>{shown(node.predecessor)}</td>
            <td>{node.successors.map((pointer) => <>{shown(pointer)}{" "}</>)}</td>
            <td>{node.candidate ?? node.successors[0]?.at}</td>
            <td>
              {view.waiting.filter(({ to }) => to === node.at).map(({ from }) => from).join(", ")}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function NewRing({ view }: { readonly view: LessonView }) {
  return (
    <form method="post" action="/" class="lesson-form">
      <input type="hidden" name="kind" value="new" />
      <InputField
        label="Bits"
        name="bits"
        type="number"
        min="3"
        max="8"
        required
        value={String(view.bits)}
      />
      <InputField
        label="Successors"
        name="successors"
        type="number"
        min="1"
        max="4"
        required
        value={String(view.successors)}
      />
      <button type="submit" class="btn">New ring</button>
    </form>
  );
}
