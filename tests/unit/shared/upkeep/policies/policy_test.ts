import assert from "node:assert/strict";
import { formText, parseForm } from "../../../../../shared/upkeep/policies/form.ts";
import {
  formOfWrite,
  listedPolicy,
  type Policy,
  policyFolderOf,
  policyFor,
  storedForm,
  type WriteFacts,
} from "../../../../../shared/upkeep/policies/policy.ts";

const MiB = 2 ** 20;

function policyOf(folder: string, form: string, isUnset = false): Policy {
  return { ...parseForm(form), folder, setAt: 7, isUnset, conversion: null };
}

Deno.test("parseForm() reads copies and codes within their limits, and nothing else", () => {
  for (const text of ["1", "9", "2+1", "4+2", "8+4"]) assert.equal(formText(parseForm(text)), text);
  assert.deepEqual(parseForm(" 4 + 2 "), { need: 4, replicas: 3 });
  for (const text of ["", "0", "10", "1+2", "9+1", "4+0", "4+5", "4+", "+2", "4+2+1", "4.0", "x"]) {
    assert.throws(() => parseForm(text), { code: "bad_setting" }, text);
  }
});

Deno.test("listedPolicy() says how many nodes an erasure code lacks", () => {
  const missing = (form: string, nodes: number) =>
    listedPolicy(policyOf("a/", form), nodes).nodesMissing;
  assert.deepEqual(
    [missing("3+1", 1), missing("3+1", 4), missing("3", 1)],
    [3, undefined, undefined],
  );
});

Deno.test("policyFor() takes the longest folder, and an unset policy only without another", () => {
  const all = [policyOf("a/", "4+2"), policyOf("a/b/", "2"), policyOf("a/b/c/", "3", true)];
  const table = new Map([...all, policyOf("z/", "3", true)].map((one) => [one.folder, one]));
  const folderOf = (name: string) => policyFor(table, name)?.folder;
  assert.deepEqual(
    ["a/x", "a/b/x", "a/bb/x", "a/b", "a/b/c/x", "z/x", "ab/x", "a"].map(folderOf),
    ["a/", "a/b/", "a/", "a/", "a/b/", "z/", undefined, undefined],
  );
  table.set("", policyOf("", "2+1"));
  assert.deepEqual(["x", "z/x", ".skyring/records/x"].map(folderOf), ["", "", undefined]);
});

Deno.test("policyFolderOf() ends a folder with a slash, and refuses what is no folder", () => {
  assert.deepEqual(["", "/", "a", "a/b/", "e\u0301"].map(policyFolderOf), [
    "",
    "",
    "a/",
    "a/b/",
    "é/",
  ]);
  for (const text of ["a//b", "..", "/a", "a\n"]) {
    assert.throws(() => policyFolderOf(text), { code: "bad_name" }, text);
  }
  assert.throws(() => policyFolderOf(".skyring"), { code: "forbidden" });
});

Deno.test("formOfWrite() asks the request, the content, the policy, the old file and the node", () => {
  const policy = policyOf("", "4+2");
  const cases: readonly (readonly [Partial<WriteFacts>, string])[] = [
    [{}, "3"],
    [{ replaced: { replicas: 5 } }, "5"],
    [{ replaced: { replicas: 2, need: 3 } }, "3+1"],
    [{ replaced: { replicas: 5 }, policy }, "4+2"],
    [{ source: { replicas: 2 }, policy }, "2"],
    [{ asked: { replicas: 2 }, policy }, "2 chosen"],
    [{ asked: { replicas: 3 }, policy }, "4+2"],
    [{ asked: { need: 1 }, policy }, "3 chosen"],
    [{ asked: { need: 2 }, policy }, "2+2 chosen"],
    [{ asked: { need: 2 }, usualReplicas: 1 }, "2+2 chosen"],
    // An old program moves a coded file, and names its `replicas`.
    [{ asked: { replicas: 2 }, source: { replicas: 2, need: 3 }, policy }, "3+1"],
    [{ source: { replicas: 2, choice: { despite: 7, need: 1 } }, policy }, "2 chosen"],
    [{ source: { replicas: 2, choice: { despite: 6, need: 1 } }, policy }, "2"],
  ];
  for (const [facts, wanted] of cases) {
    const form = formOfWrite({ asked: {}, policy: undefined, usualReplicas: 3, ...facts });
    assert.equal(
      `${formText(form)}${form.isChosen ? " chosen" : ""}`,
      wanted,
      JSON.stringify(facts),
    );
  }
  for (const replicas of [1, 6]) {
    const facts = { asked: { need: 4, replicas }, policy, usualReplicas: 3 };
    assert.throws(() => formOfWrite(facts), { code: "bad_setting" });
  }
});

Deno.test("storedForm() notes a choice only where a conversion must know it", () => {
  const policy = policyOf("", "4+2");
  const choiceOf = (form: string, stored: Parameters<typeof storedForm>[1]) =>
    storedForm({ ...parseForm(form), isChosen: true }, stored).choice;
  assert.equal(choiceOf("5", { need: 1, size: MiB, policy: undefined }), undefined);
  assert.equal(choiceOf("4+2", { need: 4, size: MiB, policy: undefined }), undefined);
  assert.equal(choiceOf("4+2", { need: 1, size: 9, policy: undefined }), undefined);
  assert.equal(choiceOf("4+2", { need: 1, size: MiB, policy }), undefined);
  assert.deepEqual(choiceOf("5", { need: 1, size: MiB, policy }), { despite: 7, need: 1 });
  assert.deepEqual(choiceOf("4+2", { need: 1, size: MiB, policy: undefined }), {
    despite: 0,
    need: 4,
  });
});
