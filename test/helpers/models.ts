// Models trained in the test's own process: problems placed in a host's memory as a loader would
// place them, and jobs over files.
import { fileURLToPath } from 'node:url';
import { test as tests } from 'uvu';
import * as assert from 'uvu/assert';
import { singleHostWorld, type World } from '../../src/base/world.ts';
import { createHash } from 'node:crypto';
import type { Ratings, Samples, Storage } from '../../src/engine/dataset/dataset.ts';
import type { JobEvent, JobHooks, TrainDone, TrainJob } from '../../src/jobs/job.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import {
  copyTensor,
  isShardedTensor,
  assembleRows,
  readLocalRows,
} from '../../src/models/store/windows.ts';
import { tensorSize } from '../../src/models/store/tensors.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { withDefaults } from '../../src/apps/api/estimators/estimator.ts';
import { createHostPool } from '../../src/apps/api/hosts/shared-hosts.ts';
import { isProgramPath } from '../../src/base/program-path.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import type { Session, TrainOutcome, TrainRequest } from '../../src/models/core/model.ts';
import { specsFor } from './registry.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';
import type { Triple } from '../oracle/factorization.ts';
import type { Pairs } from '../oracle/softmax.ts';
import { useHost } from './host-pool.ts';

export const exampleData = (name: string) =>
  fileURLToPath(new URL(`../../examples/data/${name}`, import.meta.url));

/** Rows as numbers that f32 (or u8, before `scale`) holds exactly. */
export type PlainSamples = {
  readonly storage: Storage;
  readonly values: readonly (readonly number[])[];
  readonly targets: readonly number[];
  readonly columns: number;
  readonly classes: number;
  readonly scale: number;
};

/** The (column, value) pairs that a model sees: zeros left out. */
export function toPairs({ values, scale }: PlainSamples): Pairs[] {
  return values.map((row) =>
    row.flatMap((x, j) => (x === 0 ? [] : [[j, Math.fround(scale * x)] as const])),
  );
}

function placeBlock(arena: Arena, samples: PlainSamples, first: number, last: number) {
  const { storage, columns } = samples;
  const values = samples.values.slice(first, last);
  const rows = values.length;
  const put = (array: Int32Array | Float32Array | Uint8Array): number => {
    const at = arena.allocate(array.byteLength + 64);
    arena.u8.set(new Uint8Array(array.buffer, array.byteOffset, array.byteLength), at);
    return at;
  };
  const target = put(Int32Array.from(samples.targets.slice(first, last)));
  const block = { rows, nonzeros: 0, target, x: 0, rowStart: 0, index: 0, value: 0 };
  if (storage === 'csr') {
    const entries = values.map((row) => row.flatMap((x, j) => (x === 0 ? [] : [[j, x] as const])));
    const starts = entries.reduce((all, row) => [...all, all.at(-1) + row.length], [0]);
    return {
      ...block,
      nonzeros: starts.at(-1),
      rowStart: put(Int32Array.from(starts)),
      index: put(Int32Array.from(entries.flat(), ([j]) => j)),
      value: put(Float32Array.from(entries.flat(), ([, x]) => x)),
    };
  }
  const stride = computeStride(storage, columns);
  const flat = new (storage === 'u8' ? Uint8Array : Float32Array)(rows * stride);
  values.forEach((row, i) => flat.set(row, i * stride));
  return { ...block, x: put(flat) };
}

const computeStride = (storage: Storage, columns: number) =>
  ({ u8: (columns + 15) & ~15, f32: (columns + 3) & ~3, csr: 0 })[storage];

/** Places samples in two blocks of uneven size. */
export function placeSamples(arena: Arena, samples: PlainSamples): Samples {
  const { storage, columns, scale } = samples;
  const rows = samples.values.length;
  const cut = Math.ceil(rows / 3);
  const blocks = [placeBlock(arena, samples, 0, cut), placeBlock(arena, samples, cut, rows)];
  return {
    kind: 'samples',
    storage,
    rows,
    columns,
    stride: computeStride(storage, columns),
    scale,
    nonzeros: blocks.reduce((sum, block) => sum + block.nonzeros, 0),
    first: 0,
    base: 0,
    columnNames: [],
    blocks,
    classes: Array.from({ length: samples.classes }, (_, k) => `class${k}`),
  };
}

export function createTestSession(host: JobHost): Session {
  return {
    host,
    world: singleHostWorld(host.threads),
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onEvent: () => undefined,
    warn: () => undefined,
  };
}

/** A train request with a model's defaults. */
export function createTrainRequest<Data>(
  model: string,
  data: Data,
  options: ModelOptions,
  request: Partial<TrainRequest<Data>> = {},
): TrainRequest<Data> {
  return {
    data,
    test: undefined,
    options: withDefaults(specsFor(model), options),
    policy: { consistency: 'bsp', staleness: 0 },
    partitions: undefined,
    maxIter: undefined,
    tol: undefined,
    randomState: 1,
    audit: true,
    ...request,
  };
}

/** A tensor of the outcome, copied out of the host. */
export function readTensor(
  host: JobHost,
  { trained }: Pick<TrainOutcome, 'trained'>,
  name: string,
): Float32Array {
  const found = trained.tensors.find((tensor) => tensor.name === name);
  if (found === undefined) return new Float32Array(0);
  return new Float32Array(copyTensor(host.arena, found).buffer as ArrayBuffer);
}

/**
 * Conditions for any end of a solver: the objective is `at`, that of the returned weights, and the gap bounds the
 * distance to the optimum `least`. `near`: relative errors of both.
 */
export function checkGap(
  { objective, gap }: Pick<TrainOutcome, 'objective' | 'gap'>,
  { at, least, near: [exact, close] }: { at: number; least: number; near: [number, number] },
  label: string,
): void {
  assert.ok(Math.abs(objective - at) <= exact * at, `${label}: printed ${objective}, is ${at}`);
  assert.ok(objective >= least * (1 - close), `${label}: ${objective} is below ${least}`);
  const bound = objective * (1 - (gap ?? NaN));
  assert.ok(bound <= least * (1 + close), `${label}: gap ${gap}, bound ${bound}, optimum ${least}`);
}

/** A hash of all tensors' bytes. `hosts`: those that trained it, each with its outcome; each may have some of the rows. */
export function hashClusterTensors(
  hosts: readonly { readonly host: JobHost; readonly outcome: TrainOutcome }[],
): string {
  const hash = createHash('sha256');
  hosts[0]!.outcome.trained.tensors.forEach((tensor, i) => {
    const whole = { first: 0, last: tensorSize(tensor).rows };
    const found = (isShardedTensor(tensor) ? hosts : hosts.slice(0, 1)).map(({ host, outcome }) =>
      readLocalRows(host.arena, outcome.trained.tensors[i]!, whole),
    );
    hash.update(assembleRows(found, tensor, whole));
  });
  return hash.digest('hex');
}

export const hashTensors = (host: JobHost, outcome: TrainOutcome): string =>
  hashClusterTensors([{ host, outcome }]);

type FileJob = Partial<Omit<TrainJob, 'data' | 'test' | 'input'>> & {
  readonly data: string;
  readonly test?: string;
  readonly format?: TrainJob['input']['format'];
  readonly label?: string;
  readonly signal?: AbortSignal;
  onEvent?(event: JobEvent): void;
};

/** Threads for the jobs of a file: they take longer to start than most jobs. */
const hosts = createHostPool({ cores: 16, idleMs: 60_000 });
tests.after(() => hosts.close());

/** A train job on these threads. One that is recorded has a host of its own. */
export function trainShared(job: TrainJob, hooks: JobHooks, world?: World): Promise<TrainDone> {
  if (job.record !== undefined) return trainJob(job, hooks, world);
  const { threads, consistency } = job;
  const wanted = { job: 'fit', threads, reproducible: consistency === 'bsp' } as const;
  return useHost(
    hosts,
    { ...wanted, isCustomProgram: isProgramPath(job.model) },
    hooks.signal,
    (host) => trainJob(job, { ...hooks, makeHost: () => host }, world),
  );
}

/** The train job of the command line, in this process. */
export function trainOn(
  model: string,
  job: FileJob,
  world?: World,
  make?: () => JobHost,
): Promise<TrainDone> {
  const { data, test, format, label = 'last', signal, onEvent, options = {}, ...rest } = job;
  const whole: TrainJob = {
    command: 'train',
    model,
    data: [data],
    test: test === undefined ? [] : [test],
    out: undefined,
    threads: 2,
    consistency: 'bsp',
    staleness: 0,
    partitions: undefined,
    maxIter: undefined,
    tol: undefined,
    randomState: 1,
    audit: true,
    pushTimeoutMs: 20_000,
    input: { format, label, delimiter: undefined, header: undefined },
    options: withDefaults(specsFor(model), options),
    ...rest,
  };
  const hooks = {
    signal: signal ?? new AbortController().signal,
    onEvent: (event: JobEvent) => onEvent?.(event),
  };
  return make
    ? trainJob(whole, { ...hooks, makeHost: make }, world)
    : trainShared(whole, hooks, world);
}

/** Places ratings in two blocks. Training renumbers them: place them again for the next. */
export function placeRatings(
  arena: Arena,
  triples: readonly Triple[],
  known?: { readonly users: number; readonly items: number },
): Ratings {
  const maxId = (side: 0 | 1) => triples.reduce((high, triple) => Math.max(high, triple[side]), 0);
  const { users, items } = known ?? { users: maxId(0) + 1, items: maxId(1) + 1 };
  const cut = Math.ceil(triples.length / 3);
  const blocks = [triples.slice(0, cut), triples.slice(cut)].map((part) => {
    const put = (array: Int32Array | Float32Array, cells: Int32Array | Float32Array): number => {
      const at = arena.allocate(array.byteLength + 16);
      cells.set(array, at / 4);
      return at;
    };
    return {
      count: part.length,
      user: put(
        Int32Array.from(part, ([user]) => user),
        arena.i32,
      ),
      item: put(
        Int32Array.from(part, ([, item]) => item),
        arena.i32,
      ),
      value: put(
        Float32Array.from(part, ([, , rating]) => rating),
        arena.f32,
      ),
    };
  });
  const ratings = triples.map(([, , rating]) => rating);
  return {
    kind: 'ratings',
    count: triples.length,
    users,
    items,
    userBase: 0,
    itemBase: 0,
    blocks,
    mean: ratings.reduce((sum, rating) => sum + rating, 0) / ratings.length,
    minimum: ratings.reduce((low, rating) => Math.min(low, rating), Infinity),
    maximum: ratings.reduce((high, rating) => Math.max(high, rating), -Infinity),
  };
}
