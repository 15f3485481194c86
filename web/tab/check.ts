// Checks a member of a file set in the browser: computes its hash from its bytes, climbs to the
// root with the hashes of the proof, and compares. The page has the proof and the root (set.tsx).
// This uses the code of nodes, so a page that says "checked" means the same as a program that does.

import { sha256 } from "@noble/hashes/sha2.js";
import { fromString } from "uint8arrays/from-string";
import * as v from "valibot";
import { MiB } from "../../shared/base/limits.ts";
import { provesMember } from "../../shared/files/merkle/proof.ts";
import { leafPrefix } from "../../shared/files/merkle/tree.ts";
import { memberAnswer } from "../../shared/api/set_answers.ts";

type Tone = "held" | "risk";

/** A larger member is loaded only when the user wants it. */
const uncheckedBytesMax = 16 * MiB;

const place = document.getElementById("checked");
const button = document.querySelector<HTMLButtonElement>("[data-check]");
const ownFile = document.querySelector<HTMLInputElement>("#own-file");
const ownRoot = document.querySelector<HTMLInputElement>("#own-root");
/** Only the latest check may show its result. */
let checks = 0;
if (place !== null) {
  for (const field of [ownFile, ownRoot]) {
    field?.addEventListener("change", () => void check(place));
  }
  if (Number(place.dataset["size"]) <= uncheckedBytesMax) void check(place);
  else if (button !== null) {
    button.hidden = false;
    button.addEventListener("click", () => {
      button.hidden = true;
      void check(place);
    });
  }
}

/** Shows the result in the page. Never rejects. */
async function check(at: HTMLElement): Promise<void> {
  const own = ++checks;
  const say = (tone: Tone, words: string) => own === checks && show(at, tone, words);
  const [file, typed] = [ownFile?.files?.[0], ownRoot?.value.trim().toLowerCase()];
  if (typed && !/^(0x)?[0-9a-f]{64}$/.test(typed)) {
    return void say("risk", "A Merkle root has 64 hexadecimal digits.");
  }
  try {
    const { member = "", proof = "" } = at.dataset;
    const root = typed || (at.dataset["root"] ?? "");
    const { index, treeSize, proof: hashes } = v.parse(
      memberAnswer.entries.proof,
      JSON.parse(proof),
    );
    const leaf = await leafOf(file?.stream() ?? await download(member));
    const isRight = provesMember(
      leaf,
      { index, treeSize, path: hashes.map(bytesOf) },
      { root: bytesOf(root) },
    );
    const [what, set] = [file?.name ?? "the member", typed ? "the set with that root" : "this set"];
    const whose = typed ? "that" : "the set's";
    if (isRight) say("held", `Checked in this browser: ${what} belongs to ${set}.`);
    else {
      say(
        "risk",
        `${file?.name ?? "This member"} and its proof do not match ${whose} Merkle root.`,
      );
    }
  } catch {
    say("risk", "The member could not be loaded, so nothing was checked.");
  }
}

async function download(address: string): Promise<ReadableStream<Uint8Array> | null> {
  const answer = await fetch(address, { headers: { accept: "application/octet-stream" } });
  if (!answer.ok) throw new Error(`Cannot load member: status ${answer.status}`);
  return answer.body;
}

/** The leaf hash of a member, from its bytes as they arrive. */
async function leafOf(bytes: ReadableStream<Uint8Array> | null): Promise<Uint8Array> {
  const hash = sha256.create().update(Uint8Array.of(leafPrefix));
  const reader = bytes?.getReader();
  for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
    hash.update(piece.value);
  }
  return hash.digest();
}

function show(at: HTMLElement, tone: Tone, words: string): void {
  at.classList.remove("is-held", "is-risk");
  at.classList.add(`is-${tone}`, "tone");
  at.querySelector("svg")?.remove();
  const text = at.querySelector("span");
  if (text !== null) text.textContent = words;
}

function bytesOf(hex: string): Uint8Array {
  return fromString(hex.replace(/^0x/, ""), "hex");
}
