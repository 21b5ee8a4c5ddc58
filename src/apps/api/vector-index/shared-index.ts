// Lets the calls of one vector index overlap. Changes and saves take turns as whole calls. They hold the graph only for
// short steps, between which searches get it.
import { throwIfAborted } from '../../../base/abort.ts';
import { fromFault, SystemError } from '../../../base/errors.ts';
import { withSaveQueue } from '../../../base/files/save-queue.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, forEachRange, type Steps } from '../../../base/steps.ts';
import { chooseWorkerCount, defaultThreads } from '../../../base/threads.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { saveModel } from '../../../models/store/saved.ts';
import { linkNodes, type LinkTask } from '../../../models/vector-index/link.ts';
import { findNearest, type Query } from '../../../models/vector-index/query.ts';
import { batchNodes, Storage, type IndexSettings } from '../../../models/vector-index/storage.ts';
import { storeIndex } from '../../../models/vector-index/stored.ts';
import { Vectors, type Batch, type Placement } from '../../../models/vector-index/vectors.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';
import { withReservedFolder } from '../../../models/store/model-folder.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import {
  iterateBatches,
  shuffleVectors,
  requireDimensions,
  type CapturedVectors,
} from './inputs.ts';
import { createTurns } from '../calls/turns.ts';
import { reportGarbage } from '../../../base/free.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';

declare const PERPETUUM_VERSION: string;

type Call = AbortOptions & { readonly threads?: number | undefined };

/** Workers that are worth waking for a batch. A walk takes about 0.1 ns for each value that it reads. */
function countWorkers({ storage }: Vectors, { nodes }: Placement, threads?: number): number {
  const { m, efConstruction } = storage.settings;
  const walkNs = Math.min(storage.count, m * efConstruction) * (10 + storage.dimensions / 10);
  const workers = Math.min(nodes.length, chooseWorkerCount(nodes.length * walkNs, Infinity));
  return workers > 1 ? Math.min(workers, threads ?? defaultThreads()) : 1;
}

/** Waits for all tasks, even if one fails: the others still write to the memory. */
async function runOnWorkers(host: JobHost, tasks: readonly LinkTask[]): Promise<void> {
  const outcomes = await Promise.all(tasks.map((linking) => host.getTaskPool()!.run({ linking })));
  for (const outcome of outcomes) if (!outcome.ok) throw fromFault(outcome.fault);
}

export class SharedIndex {
  readonly settings: IndexSettings;
  /** Undefined until the first vector has arrived. */
  vectors: Vectors | undefined;
  readonly #takeCallTurn = createTurns();
  readonly #takeGraphTurn = createTurns();

  constructor(settings: IndexSettings, vectors?: Vectors) {
    [this.settings, this.vectors] = [settings, vectors];
  }

  /** Drops the vectors when the calls before it have settled. */
  dispose(): Promise<void> {
    return this.#takeCallTurn(() =>
      this.#takeGraphTurn(() => {
        reportGarbage(this.vectors?.storage.memory.buffer.byteLength ?? 0);
        this.vectors = undefined;
      }),
    );
  }

  search(query: Query, { signal }: Call) {
    return this.#takeGraphTurn(async () => {
      const { vectors } = this;
      if (vectors) requireDimensions(undefined, query.values.length, vectors.storage.dimensions);
      if (!vectors?.slots.size) return [];
      const steps = findNearest(vectors, query);
      // An abort leaves the steps unfinished.
      return runCooperatively(steps, signal).finally(() => steps.return([]));
    }, signal);
  }

  async #changeInSteps(steps: Steps, signal: AbortSignal | undefined): Promise<void> {
    while (!(await this.#takeGraphTurn(() => steps.next().done, signal)));
  }

  upsert(captured: CapturedVectors, call: Call): Promise<void> {
    return this.#takeCallTurn(async () => {
      const [{ dimensions, ids }, { signal }] = [captured, call];
      if (ids.length === 0) return;
      if (this.vectors === undefined) await findPackageFiles();
      const create = () => new Vectors(new Storage(this.settings, dimensions));
      const vectors = this.vectors ?? (await sharedHostPool.reserve(create, signal));
      requireDimensions(ids[0], dimensions, vectors.storage.dimensions);
      const blocks = await runCooperatively(shuffleVectors(captured), signal);
      await this.#reserve(vectors, blocks, signal);
      const { storage, upkeep } = vectors;
      for (const batch of iterateBatches(blocks, dimensions)) {
        if (storage.count - storage.free.length + batch.ids.length > storage.maxSlots)
          await this.#changeInSteps(upkeep.sweep('all'), signal);
        await this.#insert(vectors, batch, call);
        await this.#changeInSteps(upkeep.sweep('due'), undefined);
      }
      await this.#changeInSteps(upkeep.connect('due'), undefined);
    }, call.signal);
  }

  /** @throws ERR_LIMIT, before anything has changed */
  async #reserve({ storage, slots }: Vectors, blocks: readonly Batch[], signal?: AbortSignal) {
    let size = slots.size;
    for (const { ids } of blocks) {
      const count = forEachInSteps(ids.length, cellCost, (i) => slots.has(ids[i]!) || size++);
      await runCooperatively(count, signal);
    }
    // A batch needs its slots before those that it replaces are free.
    const maxSize = Math.max(0, storage.maxSlots - batchNodes);
    if (size <= maxSize) return this.#takeGraphTurn(() => storage.reserve(size), signal);
    const rule = `an index holds at most ${maxSize} vectors of ${storage.dimensions} values`;
    const remedy = 'divide them among several indexes, or use shorter vectors';
    throw new SystemError('ERR_LIMIT', `${rule}, and this one would have ${size}\n${remedy}`);
  }

  async #insert(vectors: Vectors, batch: Batch, { signal, threads }: Call): Promise<void> {
    const placement = await this.#takeGraphTurn(() => vectors.place(batch), signal);
    const workers = countWorkers(vectors, placement, threads);
    let isChosen = false;
    const link = async (run: (tasks: LinkTask[]) => Promise<void>) => {
      await run(vectors.planLinks(placement, 'choose', workers));
      throwIfAborted(signal);
      isChosen = true;
      await this.#takeGraphTurn(async () => {
        try {
          await run(vectors.planLinks(placement, 'link back', workers));
        } finally {
          vectors.publish(placement);
          this.vectors = vectors;
        }
      });
    };
    const runHere = ([task]: LinkTask[]) =>
      runCooperatively(linkNodes(vectors.storage.kernels, task!), undefined);
    try {
      // Each batch queues for the cores, so a long call does not hold up predictions.
      await (workers === 1
        ? link(runHere)
        : runOnSharedHost(
            'predict',
            addSignal({ threads: threads ?? defaultThreads() }, signal),
            ({ host }) => link((tasks) => runOnWorkers(host, tasks)),
          ));
    } finally {
      if (!isChosen) vectors.discard(placement);
    }
  }

  /** Returns the number of ids that it had. */
  delete(ids: readonly Id[], { signal }: Call): Promise<number> {
    return this.#takeCallTurn(async () => {
      const { vectors } = this;
      if (vectors === undefined) return 0;
      const before = vectors.slots.size;
      const remove = (first: number, last: number) => vectors.delete(ids.slice(first, last));
      await this.#changeInSteps(forEachRange(ids.length, 2 * cellCost, remove), signal);
      await this.#changeInSteps(vectors.upkeep.sweep('due'), undefined);
      await this.#changeInSteps(vectors.upkeep.connect('due'), undefined);
      return before - vectors.slots.size;
    }, signal);
  }

  save(directory: string, { signal }: Call): Promise<void> {
    const write = async ({ host }: { readonly host: JobHost }) => {
      const { arena } = host;
      const stored = await runCooperatively(storeIndex(arena, this.settings, this.vectors), signal);
      const card = { version: PERPETUUM_VERSION, options: {}, training: {} };
      await saveModel(directory, arena, stored, { ...card, signal, idleHost: host });
    };
    const save = async () => {
      const upkeep = this.vectors?.upkeep;
      if (upkeep) await this.#changeInSteps(upkeep.sweep('all'), signal);
      if (upkeep) await this.#changeInSteps(upkeep.connect('all'), signal);
      await runOnSharedHost('predict', addSignal({ threads: 1 }, signal), write);
    };
    // Both queues are joined at the call, so they have the same order.
    return withSaveQueue(directory, { signal }, (awaitTurn) =>
      this.#takeCallTurn(
        async () => withReservedFolder(directory, await awaitTurn(), save),
        signal,
      ),
    );
  }
}
