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

/** A larger member is loaded only when the user wants it. */
const uncheckedBytesMax = 16 * MiB;

const place = document.getElementById("checked");
const button = document.querySelector<HTMLButtonElement>("[data-check]");
if (place !== null) {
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
  try {
    const { member = "", root = "", proof = "" } = at.dataset;
    const { index, treeSize, proof: hashes } = v.parse(
      memberAnswer.entries.proof,
      JSON.parse(proof),
    );
    const leaf = await leafOf(member);
    const isRight = provesMember(
      leaf,
      { index, treeSize, path: hashes.map(bytesOf) },
      { root: bytesOf(root) },
    );
    if (isRight) say(at, "held", "Checked in this browser: the member belongs to this set.");
    else say(at, "risk", "This member and its proof do not match the set's Merkle root.");
  } catch {
    say(at, "risk", "The member could not be loaded, so nothing was checked.");
  }
}

/** The leaf hash of a member, from its bytes as they arrive. */
async function leafOf(address: string): Promise<Uint8Array> {
  const answer = await fetch(address, { headers: { accept: "application/octet-stream" } });
  if (!answer.ok) throw new Error(`Cannot load member: status ${answer.status}`);
  const hash = sha256.create().update(Uint8Array.of(leafPrefix));
  const reader = answer.body?.getReader();
  for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
    hash.update(piece.value);
  }
  return hash.digest();
}

function say(at: HTMLElement, tone: "held" | "risk", words: string): void {
  at.classList.add(`is-${tone}`, "tone");
  at.querySelector("svg")?.remove();
  const text = at.querySelector("span");
  if (text !== null) text.textContent = words;
}

function bytesOf(hex: string): Uint8Array {
  return fromString(hex.slice(2), "hex");
}
