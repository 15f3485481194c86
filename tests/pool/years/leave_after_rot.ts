// A step of the campaign: a borrowed machine joins and takes over some files that have one copy.
// The surplus copies on their old nodes rot, and are the last ones once it leaves again.

import type { Checks } from "./checks.ts";
import { corrupt, storedOn } from "./data_folder.ts";

export async function leaveAfterRot(checks: Checks): Promise<void> {
  const { office, office: { pool, server, nodes } } = checks;
  const setTrimming = (action: "pause" | "resume") =>
    Promise.all(nodes.map((node) => node.json(`/api/workers/trim/${action}`, { method: "POST" })));
  const texts = Array.from({ length: 32 }, (_, at) => `scan ${at} `.padEnd(200, "text "));
  for (const [at, body] of texts.entries()) {
    await server.json(`/api/files/archive/scan-${at}?replicas=1`, { method: "PUT", body });
  }
  await setTrimming("pause");
  const borrowed = await pool.add(["--zone=borrowed"]);
  await pool.settled({ membersOnly: true, withRepair: true });
  const moved = storedOn(borrowed, texts);
  for (const node of nodes) corrupt(node, moved);
  await office.run(`leave --erase ${borrowed.name}`);
  await borrowed.running.exited;
  await borrowed.stop();
  await setTrimming("resume");
  for (const text of moved) await checks.readable(`archive/scan-${texts.indexOf(text)}`, text);
  for (const at of texts.keys()) {
    await server.json(`/api/files/archive/scan-${at}`, { method: "DELETE" });
  }
}
