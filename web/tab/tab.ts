// The peer of a browser tab: identity, settings, blocks, connections, and the jobs that take, keep
// and add. It knows no page: it receives orders and sends states.
//
// It starts with values, identity and store. If it was running before, connections and jobs follow.
// stop() ends them in reverse.

import type { PrivateKey } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { toHex } from "../../shared/base/hash.ts";
import { formatSize } from "../../shared/base/units.ts";
import { originAddress } from "../../shared/peer/socket_address.ts";
import { addFile, type AddPorts, nameFile } from "./add_file.ts";
import type { Cipher } from "./cipher.ts";
import { type FileEntry, FileList, showFile } from "./file_list.ts";
import { GroupNetwork } from "./group_network.ts";
import { helpPool, type HelpWord } from "./help_pool.ts";
import {
  identityOf,
  quotaMin,
  readSettings,
  type Settings,
  settingsDefault,
  writeIdentity,
  writeSettings,
} from "./settings.ts";
import { keepFile } from "./keep_file.ts";
import { isStorageFull, type KeyValues, reasonOf } from "./key_values.ts";
import type { TabLookup, TabOrder, TabState } from "./messages.ts";
import { Meter } from "./meter.ts";
import { createNodeApi, type TabReport } from "./node_api.ts";
import { keepNodes, type NodeKeeper } from "./node_keeper.ts";
import { createTabHash, type TabHash } from "./tab_hash.ts";
import { lookUpOnRing } from "./ring_lookup.ts";
import { openTabStore, type TabStore } from "./tab_store.ts";
import { reportChanges } from "./tab_report.ts";
import { LastCopies } from "./last_copies.ts";
import { Taker } from "./taker.ts";
import { knownQuota } from "./storage_quota.ts";
import { withOfflineBlocks } from "./offline_seeding.ts";

export interface TabOptions {
  /** Identity, settings and file records; `blocks` has the blocks. */
  readonly values: KeyValues;
  readonly blocks: KeyValues;
  readonly origin: URL;
  readonly reach: ReadonlySet<string>;
  readonly secure: boolean;
  readonly loadCipher: () => Promise<Cipher>;
  readonly storage: StorageManager | undefined;
  /** The number of tabs that share this peer. */
  readonly tabs: () => number;
  /** Called when a page should show something new. */
  readonly onChange: () => void;
  /** Called when only a new worker could reach these nodes, and this one may be replaced. */
  readonly onBeyond: (urls: readonly string[]) => void;
}

/** The parts that exist while the tab seeds. */
interface Run {
  readonly over: AbortController;
  readonly keeper: NodeKeeper;
  readonly network: GroupNetwork;
  help: AbortController | undefined;
}

/** Opens the tab's peer. It starts if it was running before. */
export async function openTab(options: TabOptions): Promise<Tab> {
  const { values, blocks, secure, storage } = options;
  const settings = await readSettings(values);
  const hash = await createTabHash(secure ? crypto.subtle : undefined);
  const store = await openTabStore({
    values: blocks,
    quotaBytes: settings.quota,
    hash: hash.whole,
  });
  const files = new FileList(values);
  await files.load();
  store.setKept(files.kept());
  const key = await identityOf(values);
  const tab = new Tab(options, { settings, hash, store, files, key });
  await tab.look(storage);
  if (settings.mode === "running") tab.begin();
  return tab;
}

interface Parts {
  readonly settings: Settings;
  readonly hash: TabHash;
  readonly store: TabStore;
  readonly files: FileList;
  readonly key: PrivateKey;
}

/** One running peer. */
export class Tab {
  readonly #options: TabOptions;
  readonly #store: TabStore;
  readonly #files: FileList;
  readonly #ports: AddPorts;
  readonly #meter = new Meter();
  readonly #help: HelpWord = { coming: 0, note: "" };
  readonly #bootId = toHex(crypto.getRandomValues(new Uint8Array(8)));
  readonly #ticking: ReturnType<typeof setInterval>;
  readonly #lastCopies: LastCopies;
  /** Ends the jobs that also run while the tab is paused. */
  readonly #closed = new AbortController();
  #isSaved = true;
  #mayHaveLostData = false;
  /** Whether the node has been told of last copies, so that it must be told of their end too. */
  #hadLastCopies = false;
  #key: PrivateKey;
  #settings: Settings;
  #storage: Pick<TabState["storage"], "persisted" | "allowed"> = { persisted: null, allowed: null };
  #run: Run | undefined;
  #lookup: TabLookup | null = null;
  #since = Date.now();

  constructor(options: TabOptions, { store, files, hash, key, settings }: Parts) {
    this.#options = options;
    this.#store = store;
    this.#files = files;
    this.#key = key;
    this.#settings = settings;
    const sources = { store, hash, api: createNodeApi(options.origin.origin) };
    const taker = new Taker({
      ...sources,
      links: () => this.#run?.network.links() ?? [],
      onTaken: (bytes) => this.#meter.taken.total += bytes,
    });
    this.#ports = { ...sources, taker, files, onChange: options.onChange };
    this.#lastCopies = new LastCopies({
      ...sources,
      onChange: () => {
        this.#protect();
        options.onChange();
      },
    });
    void this.#lastCopies.watch(this.#closed.signal);
    void reportChanges({
      api: sources.api,
      report: () => this.#report(),
      nodes: () => this.#run?.network.links().map(({ id }) => id) ?? [],
    }, this.#closed.signal);
    this.#ticking = setInterval(() => {
      this.#meter.tick(performance.now());
      if (this.#meter.read().lateMs > 0) this.#run?.keeper.wake();
      if (this.#mayHaveLostData) void this.#recover();
      else if (!this.#isSaved) void this.#set({});
      options.onChange();
    }, 1_000);
  }

  /** Runs an order from a page. */
  async order(order: TabOrder): Promise<void> {
    switch (order.t) {
      case "start":
        return await this.#start();
      case "pause":
        await this.#end();
        return await this.#set({ mode: "paused" });
      case "forget":
        return await this.#forget();
      case "storage":
        await this.look(this.#options.storage);
        return this.#options.onChange();
      case "check":
        return this.#lastCopies.renew();
      case "quota":
        return await this.#resize(Math.max(quotaMin, Math.round(order.bytes)));
      case "help":
        await this.#set({ help: order.on });
        return this.#followHelp();
      case "keep":
        return this.#keep(order.name);
      case "drop":
        await this.#files.drop(order.name);
        this.#store.setKept(this.#files.kept());
        return this.#options.onChange();
      case "add":
        return await this.#add(order.name, order.file);
      case "name":
        return await this.#rename(order.was, order.name);
      case "look-up":
        return await this.#lookUp(order.key);
      default:
        return order satisfies never;
    }
  }

  /** All that a page shows. */
  state(): TabState {
    const { blocks, bytes, quotaBytes, refused } = this.#store.use();
    const links = this.#run?.network.links() ?? [];
    return {
      at: Date.now(),
      mode: this.#settings.mode,
      since: this.#since,
      peer: peerIdFromPrivateKey(this.#key).toString(),
      tabs: this.#options.tabs(),
      nodes: links.map(({ id }) => ({ id, name: this.#run?.keeper.nameOf(id) ?? "a node" })),
      nodesKnown: Math.max(this.#run?.keeper.known ?? 0, links.length),
      trouble: this.#run?.keeper.trouble ?? null,
      blocks,
      bytes,
      quota: quotaBytes,
      sole: {
        blocks: this.#lastCopies.cids.length,
        uploads: this.#files.unsaved().length,
        isConfirmed: this.#lastCopies.isConfirmed,
      },
      ...this.#meter.read(),
      storage: { kept: this.#options.blocks.kept, ...this.#storage, refused },
      insecure: !this.#options.secure,
      lookup: this.#lookup,
      help: { on: this.#settings.help, blocks: this.#store.helping, ...this.#help },
      files: this.#files.all().map((entry) => showFile(entry, this.#ports)),
    };
  }

  /** Asks the browser how much it allows, and whether it will keep the data. */
  async look(storage: StorageManager | undefined): Promise<void> {
    if (storage === undefined || this.#options.blocks.kept === "memory") return;
    try {
      const quota = knownQuota(await storage.estimate());
      this.#storage = { persisted: await storage.persisted(), allowed: quota };
    } catch {
      this.#storage = { persisted: null, allowed: null }; // the browser does not tell
    }
  }

  /** Notes that the browser has closed a database, as it does to delete the site's data. */
  noteLoss(): void {
    this.#mayHaveLostData = true;
  }

  /** Dials again at once, because the machine is online again or awake. */
  wake(): void {
    this.#run?.keeper.wake();
  }

  /** Connects and starts all jobs. */
  begin(): void {
    if (this.#run !== undefined) return;
    this.#since = Date.now();
    const over = new AbortController();
    const network = this.#makeNetwork(over.signal);
    const peer = peerIdFromPrivateKey(this.#key).toString();
    const run: Run = {
      over,
      network,
      help: undefined,
      keeper: keepNodes({
        api: this.#ports.api,
        peer,
        origin: originAddress(this.#options.origin),
        reach: this.#options.reach,
        network: (permit) => network.of(permit),
        onChange: this.#options.onChange,
        onBeyond: (urls) => this.#tellBeyond(urls),
        now: () => performance.now(),
      }, over.signal),
    };
    this.#run = run;
    this.#store.forgetRefusal();
    this.#followHelp();
    for (const entry of this.#files.all()) {
      if (entry.phase === "unnamed" || entry.phase === "naming") this.#work(nameFile, entry);
      else if (entry.phase !== "cutting" && entry.phase !== "refused") this.#work(keepFile, entry);
    }
    this.#options.onChange();
  }

  /** Ends everything. Blocks and settings stay. */
  async stop(): Promise<void> {
    clearInterval(this.#ticking);
    this.#closed.abort();
    await this.#end();
  }

  async #start(): Promise<void> {
    if (this.#settings.mode !== "running") await this.#set({ mode: "running" });
    this.begin();
    await this.look(this.#options.storage);
    this.#options.onChange();
  }

  async #end(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    run.over.abort();
    this.#since = Date.now();
    Object.assign(this.#help, { coming: 0, note: "" });
    await run.network.stop();
  }

  /** Saves the tab's state and fetches its blocks again. Never rejects. */
  async #recover(): Promise<void> {
    this.#mayHaveLostData = false;
    try {
      await this.#store.recount();
      if (this.#settings.mode === "off") return;
      await writeIdentity(this.#options.values, this.#key);
      await this.#set({});
      for (const entry of this.#files.all()) await this.#files.save(entry);
      this.#followHelp();
    } catch (error) {
      // A database cannot be opened until its deletion has ended, so the next tick tries again.
      this.#mayHaveLostData ||= !isStorageFull(error);
    }
  }

  async #forget(): Promise<void> {
    await this.#end();
    this.#files.clear();
    await this.#store.clear();
    await this.#options.values.clear();
    this.#key = await identityOf(this.#options.values);
    await this.#set(settingsDefault);
    await this.#store.resize(settingsDefault.quota);
    this.#options.onChange();
  }

  async #set(change: Partial<Settings>): Promise<void> {
    this.#settings = { ...this.#settings, ...change };
    this.#isSaved = true;
    if (!await writeSettings(this.#options.values, this.#settings)) this.#isSaved = false;
    this.#options.onChange();
  }

  async #resize(quota: number): Promise<void> {
    if (quota < this.#store.use().bytes) {
      await this.#lastCopies.check(this.#closed.signal);
      const soleBytes = this.#protect();
      // While no node responds, any block may be a last copy.
      const why = soleBytes > quota
        ? `this tab has ${formatSize(soleBytes)} that no online node has`
        : !this.#lastCopies.isConfirmed && "no node has confirmed that the pool has its own copies";
      if (why) throw new Error(`Cannot lower the limit to ${formatSize(quota)}: ${why}`);
    }
    await this.#store.resize(quota);
    await this.#set({ quota });
    this.#followHelp();
  }

  /** Keeps the store from evicting what exists only here. @returns its bytes */
  #protect(): number {
    const unsaved = this.#files.unsaved().flatMap(({ blocks }) => blocks.map(({ cid }) => cid));
    return this.#store.protect([...this.#lastCopies.cids, ...unsaved]);
  }

  /** A paused tab reports only its last copies, so that the overview can ask for it. */
  #report(): TabReport | undefined {
    const lastCopies = this.#lastCopies.cids.length;
    this.#hadLastCopies ||= lastCopies > 0;
    if (this.#run === undefined && !this.#hadLastCopies) return undefined;
    const { sent } = this.#settings;
    return {
      peer: peerIdFromPrivateKey(this.#key).toString(),
      blocks: this.#store.use().blocks,
      ...sent > 0 && { sent },
      ...lastCopies > 0 && { lastCopies },
    };
  }

  /** Files that are being cut or named, and blocks without a database, exist only here. */
  #tellBeyond(urls: readonly string[]): void {
    const isBusy = this.#files.all().some(({ phase }) => phase === "cutting" || phase === "naming");
    if (!isBusy && this.#options.blocks.kept === "indexeddb") this.#options.onBeyond(urls);
  }

  #followHelp(): void {
    const run = this.#run;
    if (run === undefined) return;
    run.help?.abort();
    run.help = undefined;
    Object.assign(this.#help, { coming: 0, note: "" });
    this.#options.onChange();
    if (!this.#settings.help) return;
    run.help = new AbortController();
    const seed = crypto.getRandomValues(new Uint32Array(1))[0] as number >>> 1;
    const signal = AbortSignal.any([run.over.signal, run.help.signal]);
    void helpPool({ ...this.#ports, seed, word: this.#help }, signal);
  }

  #keep(name: string): void {
    const known = this.#files.get(name);
    if (known !== undefined && known.phase !== "refused") return;
    this.#work(keepFile, this.#files.add(name, "asking"));
    this.#options.onChange();
  }

  async #add(name: string, file: File): Promise<void> {
    if (this.#files.get(name) !== undefined) await this.#files.drop(name);
    const entry = this.#files.add(name, "cutting");
    if (this.#settings.mode !== "running") await this.#start();
    const signal = this.#signalOf(entry);
    if (signal !== undefined) await addFile(entry, file, { ports: this.#ports, signal });
  }

  async #rename(was: string, name: string): Promise<void> {
    const old = this.#files.get(was);
    if (old?.root === undefined || old.phase !== "unnamed") return;
    const { root, size, blocks, cut } = old;
    await this.#files.drop(was);
    const entry = Object.assign(this.#files.add(name, "naming"), { root, size, blocks, cut });
    await this.#files.save(entry);
    this.#work(nameFile, entry);
  }

  #work(job: typeof keepFile | typeof nameFile, entry: FileEntry): void {
    const signal = this.#signalOf(entry);
    if (signal === undefined) return;
    job(entry, this.#ports, signal).catch((error) => {
      entry.note = reasonOf(error); // the entry itself could not be saved
      this.#options.onChange();
    });
  }

  #signalOf(entry: FileEntry): AbortSignal | undefined {
    const run = this.#run;
    return run && AbortSignal.any([run.over.signal, entry.over.signal]);
  }

  async #lookUp(key: string): Promise<void> {
    const run = this.#run;
    if (run === undefined) throw new Error("Cannot look up key: this tab is not connected");
    await lookUpOnRing(key, {
      network: run.network,
      keeper: run.keeper,
      reach: this.#options.reach,
      signal: run.over.signal,
      show: (lookup) => {
        this.#lookup = lookup;
        this.#options.onChange();
      },
    });
  }

  #makeNetwork(signal: AbortSignal): GroupNetwork {
    return new GroupNetwork({
      privateKey: this.#key,
      bootId: this.#bootId,
      store: withOfflineBlocks(this.#store, signal),
      startHash: this.#ports.hash.start,
      loadCipher: this.#options.loadCipher,
      onGiven: (bytes) => {
        this.#meter.given.total += bytes;
        this.#settings = { ...this.#settings, sent: this.#settings.sent + 1 };
        this.#isSaved = false;
      },
      onChange: this.#options.onChange,
    });
  }
}
