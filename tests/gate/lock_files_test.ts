import assert from "node:assert/strict";
import { pruneLock, readLock, specifiersIn, testLockPath, testPackageFiles } from "./lock_files.ts";

const advice = "The lock files are out of date: run deno task lock";
const [product, tests] = [readLock("deno.lock"), readLock(testLockPath)];

Deno.test("deno.lock has only the product's packages, in the versions that tests use", () => {
  assert.deepEqual(product, pruneLock(tests, specifiersIn(["deno.json"])), advice);
  const large = /^(@aws-sdk\/|playwright|typescript@)/;
  assert.deepEqual(Object.keys(product.npm).filter((id) => large.test(id)), []);
});

Deno.test("the tests' lock file has the packages of the product and of the tests", () => {
  const wanted = specifiersIn(["deno.json", ...testPackageFiles()]);
  assert.deepEqual(Object.keys(tests.specifiers).sort(), wanted, advice);
});
