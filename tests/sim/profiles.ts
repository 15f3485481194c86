// The fault profiles of the simulator. Each tests other rules. Rates are mean virtual milliseconds
// between two faults of a kind; zero means none. A world has 1 to 10 nodes, three slots, five keys
// and up to six clients.

import type { NetworkFaults } from "./sim_network.ts";

/** What may go wrong, and how often, in a run. */
export interface Profile {
  readonly name: string;
  /** Virtual milliseconds with faults. Then the world is calm until it is settled. */
  readonly lengthMs: number;
  readonly nodesMin: number;
  readonly nodesMax: number;
  readonly network: NetworkFaults;
  readonly clients: number;
  /** Mean milliseconds that a client waits between operations. */
  readonly thinkMs: number;
  /** Chances of an operation to be a get, a conditional put, a delete; the rest are puts. */
  readonly gets: number;
  readonly conditional: number;
  readonly deletes: number;
  /** Chance that a write takes its key for a new one (P8), unless the node's catalog has it. */
  readonly creates: number;
  /** Mean milliseconds between crashes of a node. It is down for up to `downMs`. */
  readonly crashEveryMs: number;
  readonly downMs: number;
  readonly splitEveryMs: number;
  readonly splitMs: number;
  /** Chance that only one side of a network cut hears nothing. */
  readonly oneWay: number;
  /** A node's disk is full for up to `fullMs`. */
  readonly fullEveryMs: number;
  readonly fullMs: number;
  readonly pauseEveryMs: number;
  readonly pauseMs: number;
  /** A node's wall clock is wrong by up to an hour, until it is set right. */
  readonly clockEveryMs: number;
  /** A node's disk is lost, and it starts as a new node. */
  readonly wipeEveryMs: number;
  /** A row fails one of its checksums. */
  readonly damageEveryMs: number;
  readonly joinEveryMs: number;
  readonly leaveEveryMs: number;
  /** A member expels a living one, because it believes that it is dead. */
  readonly expelEveryMs: number;
  /** Several members ask for different changes at the same moment. */
  readonly rivalEveryMs: number;
  /** A member asks for erasure coding. With it, the ids of nodes compete for the same points. */
  readonly erasureEveryMs: number;
  /** A member asks for three or five voters. With it, nodes are in zones of unequal size. */
  readonly votersEveryMs: number;
  /** The chance that it asks for five. The first request comes before the faults begin. */
  readonly fiveVoters: number;
  /** A node restarts on the release that has placement rule 2. With it, nodes start without. */
  readonly upgradeEveryMs: number;
  /** How often the operator looks for lost disks. */
  readonly operatorEveryMs: number;
  /** Chance that a member wrongly believes another one dead, each time it looks. */
  readonly mistakes: number;
  /** Milliseconds an un-synced write waits for the disk, at most. */
  readonly syncMs: number;
  /**
   * The maximum network and fsync delays to add to some nodes. Setting this also lets consensus
   * attempts run past their usual deadline.
   */
  readonly slowness?: { readonly delayMsMax: number; readonly fsyncMsMax: number };
  /** The timeout of an operation. It is short, to test the rules about deadlines. */
  readonly deadlineMs: number;
  /** Age at which tombstones may be dropped. It must satisfy `outlivesRequests()`. */
  readonly tombstoneMs: number;
}

const mild: NetworkFaults = {
  loss: 0.01,
  doubling: 0.02,
  delayMin: 1,
  delayMax: 20,
  slow: 0.01,
  slowMax: 400,
};

const base: Profile = {
  name: "calm",
  lengthMs: 12_000,
  nodesMin: 1,
  nodesMax: 7,
  network: mild,
  clients: 4,
  thinkMs: 150,
  gets: 0.35,
  conditional: 0.3,
  deletes: 0.1,
  creates: 0,
  crashEveryMs: 0,
  downMs: 2_500,
  splitEveryMs: 0,
  splitMs: 3_000,
  oneWay: 0,
  fullEveryMs: 0,
  fullMs: 3_500,
  pauseEveryMs: 0,
  pauseMs: 4_500,
  clockEveryMs: 0,
  wipeEveryMs: 0,
  damageEveryMs: 0,
  joinEveryMs: 5_000,
  leaveEveryMs: 9_000,
  expelEveryMs: 0,
  rivalEveryMs: 0,
  erasureEveryMs: 0,
  votersEveryMs: 0,
  fiveVoters: 0,
  upgradeEveryMs: 0,
  operatorEveryMs: 0,
  mistakes: 0.02,
  syncMs: 3,
  deadlineMs: 3_000,
  tombstoneMs: 6_000,
};

const slow: Profile = {
  ...base,
  name: "slow",
  lengthMs: 30_000,
  nodesMin: 3,
  creates: 0.3,
  crashEveryMs: 8_000,
  splitEveryMs: 12_000,
  joinEveryMs: 15_000,
  leaveEveryMs: 20_000,
  slowness: { delayMsMax: 300, fsyncMsMax: 800 },
  tombstoneMs: 16_000,
};

/**
 * The profiles with three voters. The first is nearly calm. `returns` brings members back with old
 * rows on their disks. `fresh` and `renewed` have rivals for new keys, and for keys whose
 * tombstones were dropped. `exodus` lets members leave before they have arrived. The last has all
 * faults but wipes.
 */
const withThree: readonly Profile[] = [
  base,
  {
    ...base,
    name: "lossy",
    network: { ...mild, loss: 0.1, doubling: 0.1, slow: 0.05 },
    expelEveryMs: 6_000,
  },
  slow,
  // Few keys stay deleted for 16 seconds, so a shorter timeout lets slow voters drop tombstones.
  { ...slow, name: "slow-tombs", deletes: 0.3, deadlineMs: 1_000, tombstoneMs: 6_000 },
  {
    ...base,
    name: "doubled",
    network: { ...mild, doubling: 0.6, slow: 0.3, slowMax: 1_500 },
    joinEveryMs: 4_000,
  },
  {
    ...base,
    name: "late",
    network: { ...mild, loss: 0.02, doubling: 0.3, slow: 0.1, slowMax: 6_000 },
    joinEveryMs: 3_000,
    leaveEveryMs: 4_000,
    expelEveryMs: 4_000,
  },
  {
    ...base,
    name: "damage",
    nodesMin: 3,
    clients: 6,
    thinkMs: 30,
    creates: 0.3,
    network: { ...mild, loss: 0.05, slow: 0.2, slowMax: 150 },
    damageEveryMs: 80,
    crashEveryMs: 8_000,
  },
  {
    ...base,
    name: "splits",
    nodesMin: 3,
    splitEveryMs: 2_500,
    splitMs: 3_500,
    expelEveryMs: 4_000,
  },
  {
    ...base,
    name: "crashes",
    nodesMax: 5,
    crashEveryMs: 400,
    downMs: 1_500,
    syncMs: 40,
    expelEveryMs: 8_000,
  },
  {
    ...base,
    name: "pauses",
    nodesMin: 2,
    pauseEveryMs: 1_200,
    expelEveryMs: 4_000,
  },
  {
    ...base,
    name: "churn",
    nodesMin: 3,
    nodesMax: 10,
    joinEveryMs: 900,
    leaveEveryMs: 1_200,
    expelEveryMs: 1_000,
    crashEveryMs: 3_000,
  },
  {
    ...base,
    name: "rivals",
    nodesMin: 3,
    nodesMax: 6,
    network: { ...mild, loss: 0.08, doubling: 0.2, delayMax: 150, slow: 0.1, slowMax: 1_500 },
    rivalEveryMs: 900,
    mistakes: 0.25,
    splitEveryMs: 4_000,
    splitMs: 1_500,
    crashEveryMs: 2_500,
  },
  {
    ...base,
    name: "wipes",
    nodesMin: 4,
    nodesMax: 8,
    wipeEveryMs: 6_000,
    tombstoneMs: 1e9,
    crashEveryMs: 2_500,
    expelEveryMs: 5_000,
  },
  {
    ...base,
    name: "disks",
    nodesMin: 3,
    nodesMax: 6,
    crashEveryMs: 5_000,
    downMs: 7_000,
    wipeEveryMs: 1_200,
    joinEveryMs: 3_000,
    leaveEveryMs: 9_000,
    expelEveryMs: 9_000,
    operatorEveryMs: 900,
    tombstoneMs: 1e9,
  },
  {
    ...base,
    name: "tombs",
    nodesMin: 2,
    clients: 6,
    gets: 0.2,
    conditional: 0.25,
    deletes: 0.4,
    network: { ...mild, loss: 0.03, doubling: 0.3, slow: 0.15, slowMax: 6_000 },
    crashEveryMs: 4_000,
    tombstoneMs: 6_200,
  },
  {
    ...base,
    name: "clocks",
    nodesMin: 4,
    nodesMax: 6,
    clients: 6,
    gets: 0.2,
    conditional: 0.25,
    deletes: 0.4,
    network: { ...mild, loss: 0.03, doubling: 0.3, slow: 0.15, slowMax: 6_000 },
    clockEveryMs: 1_500,
    crashEveryMs: 4_000,
    tombstoneMs: 6_200,
  },
  {
    ...base,
    name: "returns",
    lengthMs: 16_000,
    nodesMin: 4,
    nodesMax: 5,
    clients: 6,
    gets: 0.2,
    deletes: 0.45,
    conditional: 0.15,
    network: { ...mild, loss: 0.06, doubling: 0.1, slow: 0.1, slowMax: 1_000 },
    expelEveryMs: 1_500,
    crashEveryMs: 4_000,
    downMs: 7_000,
    leaveEveryMs: 0,
    splitEveryMs: 4_000,
    splitMs: 1_500,
    tombstoneMs: 6_200,
  },
  {
    ...base,
    name: "copies",
    lengthMs: 30_000,
    nodesMin: 3,
    nodesMax: 5,
    deletes: 0.45,
    gets: 0.25,
    thinkMs: 300,
    crashEveryMs: 9_000,
    downMs: 15_000,
    splitEveryMs: 9_000,
    splitMs: 5_000,
    expelEveryMs: 8_000,
    tombstoneMs: 12_000,
  },
  {
    ...base,
    name: "oneway",
    nodesMin: 3,
    splitEveryMs: 1_800,
    splitMs: 3_000,
    oneWay: 0.8,
    expelEveryMs: 4_000,
  },
  {
    ...base,
    name: "full",
    nodesMin: 2,
    fullEveryMs: 1_200,
    joinEveryMs: 1_500,
    leaveEveryMs: 3_000,
    expelEveryMs: 4_000,
    crashEveryMs: 5_000,
    syncMs: 15,
  },
  {
    ...base,
    name: "crowd",
    lengthMs: 5_000,
    nodesMin: 3,
    clients: 40,
    crashEveryMs: 2_500,
    expelEveryMs: 3_000,
  },
  {
    ...base,
    name: "growth",
    nodesMin: 1,
    nodesMax: 4,
    clients: 6,
    thinkMs: 60,
    network: { ...mild, loss: 0.02, doubling: 0.2, delayMax: 60, slow: 0.1, slowMax: 1_000 },
    joinEveryMs: 700,
    leaveEveryMs: 1_000,
    crashEveryMs: 4_000,
  },
  {
    ...base,
    name: "fresh",
    lengthMs: 4_000,
    nodesMin: 3,
    nodesMax: 5,
    clients: 6,
    thinkMs: 60,
    creates: 0.8,
    network: { ...mild, loss: 0.1, doubling: 0.2, delayMax: 150, slow: 0.1, slowMax: 1_500 },
    crashEveryMs: 1_500,
    splitEveryMs: 2_000,
    splitMs: 800,
    expelEveryMs: 2_000,
    rivalEveryMs: 3_000,
  },
  {
    ...base,
    name: "renewed",
    lengthMs: 16_000,
    nodesMin: 3,
    nodesMax: 5,
    clients: 6,
    deletes: 0.45,
    creates: 0.8,
    network: { ...mild, loss: 0.06, doubling: 0.2, slow: 0.1, slowMax: 1_000 },
    crashEveryMs: 4_000,
    expelEveryMs: 3_000,
    tombstoneMs: 6_200,
  },
  {
    ...base,
    name: "exodus",
    nodesMin: 2,
    nodesMax: 8,
    network: { ...mild, loss: 0.1, delayMax: 200, slow: 0.1, slowMax: 2_000 },
    joinEveryMs: 450,
    leaveEveryMs: 350,
  },
  {
    ...base,
    name: "points",
    nodesMin: 3,
    nodesMax: 9,
    clients: 2,
    erasureEveryMs: 2_000,
    joinEveryMs: 900,
    leaveEveryMs: 2_000,
    expelEveryMs: 1_000,
    rivalEveryMs: 3_000,
    crashEveryMs: 2_500,
    splitEveryMs: 5_000,
  },
  {
    ...base,
    name: "storm",
    nodesMin: 3,
    nodesMax: 9,
    clients: 6,
    network: { ...mild, loss: 0.06, doubling: 0.2, slow: 0.1, slowMax: 3_000 },
    crashEveryMs: 1_200,
    splitEveryMs: 3_500,
    pauseEveryMs: 2_500,
    joinEveryMs: 1_800,
    leaveEveryMs: 2_500,
    expelEveryMs: 2_000,
    rivalEveryMs: 3_000,
    mistakes: 0.06,
    syncMs: 15,
    tombstoneMs: 6_200,
  },
];

/** The same faults in a pool that is large enough for five voters, at least at times. */
function withVoters(profile: Profile, { suffix, fiveVoters }: VotersKind): Profile {
  const nodesMin = fiveVoters === 1 ? 5 : 4;
  const nodesMax = Math.max(7, profile.nodesMax);
  const name = `${profile.name}-${suffix}`;
  return { ...profile, name, nodesMin, nodesMax, votersEveryMs: 1_200, fiveVoters };
}

type VotersKind = Pick<Profile, "fiveVoters"> & { readonly suffix: string };

/** The faults of these profiles also hit a pool while it is upgraded, and changes its rule. */
const upgraded = ["crashes", "splits", "churn", "disks", "storm"];

function withUpgrade(profile: Profile): Profile {
  const nodesMax = Math.max(6, profile.nodesMax);
  return {
    ...profile,
    name: `${profile.name}-upgrade`,
    nodesMin: 4,
    nodesMax,
    upgradeEveryMs: 500,
  };
}

/** All profiles: each with three voters, with five, and with changes between the two. */
export const profiles: readonly Profile[] = [
  ...withThree,
  ...withThree.map((one) => withVoters(one, { suffix: "five", fiveVoters: 1 })),
  ...withThree.map((one) => withVoters(one, { suffix: "changes", fiveVoters: 0.6 })),
  ...withThree.filter(({ name }) => upgraded.includes(name)).map(withUpgrade),
];

/** The profile with this name. @throws never */
export function profileNamed(name: string): Profile | undefined {
  return profiles.find((profile) => profile.name === name);
}
