// The tables of consensus, for openDatabase(): the roster chain and each slot's state
// (roster_table.ts), the registers (register_rows.ts), and records of chains that have ended
// (offer_table.ts). Older versions kept several chains, each with a number, its lane. The last
// group of steps keeps one chain and turns the records of the others into offers. On disk the old
// word "agreement" stays: a database finds its steps by that name.

import type { Migrations } from "../../../platform/disk/database.ts";

export const consensusMigrations: readonly Migrations[] = [{
  name: "agreement",
  steps: [
    `CREATE TABLE agreement_node (
       one INTEGER PRIMARY KEY CHECK (one = 1), boot INTEGER NOT NULL,
       lane INTEGER NOT NULL, leaving INTEGER NOT NULL, council BLOB
     );
     INSERT INTO agreement_node VALUES (1, 0, 0, 0, NULL);
     CREATE TABLE roster (
       lane INTEGER NOT NULL, epoch INTEGER NOT NULL, body BLOB NOT NULL,
       PRIMARY KEY (lane, epoch)
     ) WITHOUT ROWID;
     CREATE TABLE slot_state (
       lane INTEGER NOT NULL, slot INTEGER NOT NULL, since INTEGER NOT NULL,
       through INTEGER NOT NULL, owed INTEGER NOT NULL, PRIMARY KEY (lane, slot)
     ) WITHOUT ROWID;`,
  ],
}, {
  name: "registers",
  steps: [
    `CREATE TABLE register_row (
       lane INTEGER NOT NULL, slot INTEGER NOT NULL, key BLOB NOT NULL,
       promised BLOB, accepted BLOB, value BLOB, tomb_ms INTEGER,
       PRIMARY KEY (lane, slot, key)
     );
     CREATE INDEX register_tomb ON register_row (lane, tomb_ms) WHERE tomb_ms IS NOT NULL;
     CREATE TABLE register_floor (
       lane INTEGER NOT NULL, slot INTEGER NOT NULL, floor BLOB NOT NULL,
       PRIMARY KEY (lane, slot)
     ) WITHOUT ROWID;
     CREATE TABLE register_stage (
       lane INTEGER NOT NULL, slot INTEGER NOT NULL, key BLOB NOT NULL,
       accepted BLOB NOT NULL, value BLOB, tomb_ms INTEGER,
       PRIMARY KEY (lane, slot, key)
     );`,
  ],
}, {
  name: "chain",
  steps: [
    `CREATE TABLE offer (
       id INTEGER PRIMARY KEY AUTOINCREMENT, key BLOB NOT NULL, value BLOB,
       stamp_ms INTEGER, stamp_counter INTEGER, deleted INTEGER, body BLOB
     );
     CREATE INDEX offer_key ON offer (key);
     INSERT INTO offer (key, value) SELECT key, value FROM register_row
       WHERE value IS NOT NULL AND lane <> (SELECT lane FROM agreement_node);
     CREATE TABLE ended_chain (id INTEGER PRIMARY KEY AUTOINCREMENT, last BLOB NOT NULL);
     INSERT INTO ended_chain (last) SELECT body FROM roster AS one
       WHERE lane <> (SELECT lane FROM agreement_node)
         AND epoch = (SELECT max(epoch) FROM roster WHERE lane = one.lane) ORDER BY lane;

     ALTER TABLE roster RENAME TO old_roster;
     CREATE TABLE roster (epoch INTEGER PRIMARY KEY, body BLOB NOT NULL);
     INSERT INTO roster SELECT epoch, body FROM old_roster
       WHERE lane = (SELECT lane FROM agreement_node);
     ALTER TABLE slot_state RENAME TO old_state;
     CREATE TABLE slot_state (
       slot INTEGER PRIMARY KEY, since INTEGER NOT NULL, through INTEGER NOT NULL,
       owed INTEGER NOT NULL
     );
     INSERT INTO slot_state SELECT slot, since, through, owed FROM old_state
       WHERE lane = (SELECT lane FROM agreement_node);

     ALTER TABLE register_row RENAME TO old_row;
     CREATE TABLE register_row (
       slot INTEGER NOT NULL, key BLOB NOT NULL, promised BLOB, accepted BLOB, value BLOB,
       tomb_ms INTEGER, PRIMARY KEY (slot, key)
     );
     INSERT INTO register_row SELECT slot, key, promised, accepted, value, tomb_ms FROM old_row
       WHERE lane = (SELECT lane FROM agreement_node);
     ALTER TABLE register_floor RENAME TO old_floor;
     CREATE TABLE register_floor (slot INTEGER PRIMARY KEY, floor BLOB NOT NULL);
     INSERT INTO register_floor SELECT slot, floor FROM old_floor
       WHERE lane = (SELECT lane FROM agreement_node);

     DROP TABLE old_roster; DROP TABLE old_state; DROP TABLE old_row; DROP TABLE old_floor;
     DROP TABLE register_stage;
     CREATE TABLE register_stage (
       slot INTEGER NOT NULL, key BLOB NOT NULL, accepted BLOB NOT NULL, value BLOB,
       tomb_ms INTEGER, PRIMARY KEY (slot, key)
     );
     CREATE INDEX register_tomb ON register_row (tomb_ms) WHERE tomb_ms IS NOT NULL;
     ALTER TABLE agreement_node DROP COLUMN lane;`,
    `ALTER TABLE slot_state RENAME TO old_state;
     CREATE TABLE slot_state (
       slot INTEGER PRIMARY KEY, through INTEGER, sole INTEGER NOT NULL
     );
     INSERT INTO slot_state SELECT slot, CASE since WHEN 0 THEN through END, 0 FROM old_state;
     DROP TABLE old_state;`,
    `CREATE TABLE kept_value (
       slot INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, PRIMARY KEY (slot, key)
     );`,
    "DROP TABLE kept_value; ALTER TABLE offer ADD COLUMN content BLOB;",
  ],
  // The checksums of row_sums.ts. An offer keeps the columns that its checksums cover.
  columns: {
    roster: ["sum"],
    ended_chain: ["sum"],
    agreement_node: ["council_sum"],
    register_row: ["ballots_sum", "value_sum"],
    register_stage: ["ballots_sum", "value_sum"],
    offer: ["version", "n", "recent", "sum", "content_sum"],
  },
}];
