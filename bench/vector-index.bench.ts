// `VectorIndex` against hnswlib-node, one call at a time. Times are processor times on one thread, taken in turns.
//
//   --parts a,b   speed, churn, peer-churn, million; default: all
//   --data a,b    folders in PERPETUUM_BENCH_DATA; default: mnist, debian
//   --churn-ef N  efConstruction in `churn`; default: 200
//   --distinct N  distinct vectors of `million`. The others are copies, which take their memory but no time for links
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { sumBy, upTo } from '../src/base/lists.ts';
import { createPrng, shuffle } from '../src/base/prng.ts';
import { digits, parameter, smoke, table } from './bench.ts';
import { work } from './peers/data.ts';
import { importLibrary } from './quality/library.ts';
import { openOurs, openPeer, type Contestant, type Metric } from './vectors/contestants.ts';
import { drawVectors, toRows } from './vectors/data.ts';
import { loadEmbeddings } from './vectors/embeddings.ts';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'speed,churn,peer-churn,million' },
    data: { type: 'string', default: 'mnist,debian' },
    'churn-ef': { type: 'string', default: '200' },
    distinct: { type: 'string', default: '1000000' },
    smoke: { type: 'boolean' },
  },
});
const [churnEf, distinct] = [Number(values['churn-ef']), Number(values.distinct)];
const isRequested = (part: string) => values.parts.split(',').includes(part);
const library = await importLibrary(fileURLToPath(new URL('../..', import.meta.url)));
const [size, queryCount] = [parameter('vectors', 100, 30_000), parameter('queries', 10, 500)];
const [turns, turnCalls] = [parameter('turns', 1, 15), parameter('calls', 5, 100)];
const efs = [10, 11, 12, 14, 16, 18, 20, 23, 26, 30, 35, 40, 50, 64, 80, 100, 130, 160, 200];

type DataSet = { readonly name: string; readonly metric: Metric; readonly rows: Float32Array[] };

async function measureMs(call: () => Promise<unknown>): Promise<number> {
  const start = process.cpuUsage();
  await call();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}

/** An index with the vectors that it should have. `next`: the row of the next new vector. */
function createTrial(index: Contestant, { metric, rows }: DataSet) {
  const [queries, pool] = [rows.slice(0, queryCount), rows.slice(queryCount)];
  const [vectors, prepared] = [new Map<number, Float32Array>(), queries.map(index.prepare)];
  let [next, farthest, peakBytes] = [0, [] as number[], 0];
  return {
    /** Milliseconds a call. */
    async upsert(ids: readonly number[]): Promise<number> {
      let ms = 0;
      for (let first = 0; first < ids.length; first += turnCalls) {
        const calls = ids.slice(first, first + turnCalls).map((id) => {
          vectors.set(id, pool[next++ % pool.length]!);
          return [id, index.prepare(vectors.get(id)!)] as const;
        });
        ms += await measureMs(async () => {
          for (const [id, vector] of calls) await index.upsert(id, vector);
        });
        peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
      }
      return ms / ids.length;
    },
    async delete(ids: readonly number[]): Promise<number> {
      const ms = await measureMs(async () => {
        for (const id of ids) await index.delete(id);
      });
      for (const id of ids) vectors.delete(id);
      peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
      return ms / ids.length;
    },
    readPeakBytes: () => peakBytes,
    async searchExactly() {
      const exact = await new library.NearestNeighbors({ metric, threads: 1 }).fit([
        ...vectors.values(),
      ]);
      farthest = (await exact.kneighbors(queries, 10)).distances.map((list) => list.at(-1)!);
    },
    /** A hit is right if it is as near as the tenth true neighbour: the data have equal vectors. */
    async search(efSearch: number) {
      const found: Awaited<ReturnType<Contestant['search']>>[] = [];
      const ms = await measureMs(async () => {
        for (const query of prepared) found.push(await index.search(query, efSearch));
      });
      const countRight = (i: number) =>
        found[i]!.filter(({ distance }) => distance <= farthest[i]! * 1.00001 + 1e-6).length;
      const recall = sumBy(upTo(queryCount), countRight) / (10 * queryCount);
      const deleted = found.flat().filter(({ id }) => !vectors.has(id)).length;
      return { ms: ms / queryCount, recall, deleted };
    },
  };
}

type Trial = ReturnType<typeof createTrial>;

async function findEfSearch(trial: Trial): Promise<number> {
  for (const ef of efs) if ((await trial.search(ef)).recall >= 0.95) return ef;
  return efs.at(-1)!;
}

/** The medians of our time, of the peer's, and of their ratio within a turn. */
async function timeInTurns(
  trials: readonly Trial[],
  call: (trial: Trial, turn: number) => Promise<number>,
) {
  const times: number[][] = upTo(turns).map(() => []);
  for (const turn of upTo(turns))
    for (const trial of trials) times[turn]!.push(await call(trial, turn));
  const columns = times.map(([ours = NaN, theirs = NaN]) => [ours, theirs, ours / theirs]);
  return upTo(3).map((i) =>
    digits(columns.map((turn) => turn[i]!).sort((a, b) => a - b)[turns >> 1]!),
  );
}

const listTurnIds = (turn: number, first: number) =>
  upTo(turnCalls).map((i) => first + turn * turnCalls + i);

/** Adds the last vectors to the indexes, searches them, and replaces some. */
async function compareSpeed(name: string, trials: readonly Trial[]): Promise<void> {
  const added = await timeInTurns(trials, (trial, turn) =>
    trial.upsert(listTurnIds(turn, size - turns * turnCalls)),
  );
  const [chosen, atDefault, atChosen] = [new Map<Trial, number>(), ['-', '-'], ['-', '-']];
  for (const [i, trial] of trials.entries()) {
    await trial.searchExactly();
    chosen.set(trial, await findEfSearch(trial));
    atDefault[i] = (await trial.search(64)).recall.toFixed(3);
    atChosen[i] =
      `${(await trial.search(chosen.get(trial)!)).recall.toFixed(3)} at ${chosen.get(trial)}`;
  }
  const searched = await timeInTurns(
    trials,
    async (trial) => (await trial.search(chosen.get(trial)!)).ms,
  );
  const replaced = await timeInTurns(trials, (trial, turn) => trial.upsert(listTurnIds(turn, 0)));
  table(
    `${name}: one call among ${digits(size)} vectors`,
    ['call', 'ms', 'hnswlib-node', 'ratio', 'recall@10 at efSearch', 'hnswlib-node'],
    [
      ['upsert of a new id', ...added, ...atDefault.map((recall) => `${recall} at 64`)],
      ['upsert of a known id', ...replaced, '', ''],
      ['search', ...searched, ...atChosen],
    ],
  );
}

/** Replaces every vector three times, and deletes half. `bytes`: of the process without the index, and with the fresh one. */
async function churn(trial: Trial, [emptyBytes, freshBytes]: readonly [number, number]) {
  const prng = createPrng(2);
  let upsertMs = 0;
  for (const _ of upTo(3)) upsertMs += (await trial.upsert(shuffle(prng, upTo(size)))) / 3;
  const deleteMs = await trial.delete(shuffle(prng, upTo(size)).slice(size / 2));
  const [fresh, peak] = [freshBytes - emptyBytes, trial.readPeakBytes() - emptyBytes];
  await trial.searchExactly();
  const [{ recall, deleted }, ef] = [await trial.search(64), await findEfSearch(trial)];
  const memory = [fresh / 2 ** 20, peak / 2 ** 20, peak / fresh].map(digits);
  return [digits(upsertMs), digits(deleteMs), recall.toFixed(3), `${ef}`, `${deleted}`, ...memory];
}

/** Buffers are released in the background. */
async function collectGarbage(): Promise<void> {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  await sleep(1000);
}

/** An index that is kept cannot leave memory for the next one to reuse. */
const kept: Trial[] = [];

async function measureChurn(set: DataSet, index: Contestant) {
  const trial = createTrial(index, set);
  // Garbage of the loading would be freed while the index grows, and hide as much of it.
  await collectGarbage();
  const emptyBytes = process.memoryUsage.rss();
  kept.push(trial);
  await trial.upsert(upTo(size));
  return churn(trial, [emptyBytes, trial.readPeakBytes()]);
}

async function compareOn(set: DataSet): Promise<void> {
  const { name, metric, rows } = set;
  const openTheirs = () => openPeer(metric, rows[0]!.length, size);
  const lines: string[][] = [];
  if (isRequested('churn'))
    lines.push([
      `VectorIndex, efConstruction ${churnEf}`,
      ...(await measureChurn(set, openOurs(library, metric, churnEf))),
    ]);
  const peer = isRequested('peer-churn') && openTheirs();
  if (peer) lines.push(['hnswlib-node', ...(await measureChurn(set, peer))]);
  const header = [
    'index',
    'upsert, ms',
    'delete, ms',
    'recall@10 at 64',
    'efSearch for 0.95',
    'deleted ids found',
  ];
  const title = `${name}: after replacing every vector three times, and deleting half`;
  if (lines.length > 0) table(title, [...header, 'fresh, MiB', 'peak, MiB', 'ratio'], lines);
  if (!isRequested('speed')) return;
  const trials = [openOurs(library, metric), openTheirs() ?? []]
    .flat()
    .map((index) => createTrial(index, set));
  for (const trial of trials) await trial.upsert(upTo(size - turns * turnCalls));
  await compareSpeed(name, trials);
}

/** The memory of a graph depends only on m, so a small `efConstruction` saves time. Each vector mixes three of 1,000. */
async function measureMillion(): Promise<void> {
  const [rows, columns, batch] = [
    parameter('rows', 200, 1e6),
    768,
    parameter('batch', 100, 10_000),
  ];
  const [prng, basis] = [createPrng(3), toRows(drawVectors(1000, columns))];
  const [data, index] = [
    new Float32Array(batch * columns),
    new library.VectorIndex({ metric: 'cosine', efConstruction: 16 }),
  ];
  const addMs = await measureMs(async () => {
    for (let first = 0; first < rows; first += batch) {
      // Later batches repeat the last one.
      for (const row of first >= distinct ? [] : toRows({ data, shape: [batch, columns] })) {
        const [[x, y, z], weight] = [upTo(3).map(() => basis[prng.below(1000)]!), prng.uniform()];
        for (let j = 0; j < columns; j++) row[j] = x![j]! + weight * y![j]! + z![j]! / 4;
      }
      await index.upsert(
        upTo(batch).map((i) => `doc-${first + i}`),
        { data, shape: [batch, columns] },
      );
    }
  });
  const folder = mkdtempSync(join(work, 'index-'));
  const saveMs = await measureMs(() => index.save(folder));
  const peakGiB = process.resourceUsage().maxRSS / 2 ** 20;
  let loaded = index;
  const loadMs = await measureMs(
    async () => (loaded = await library.load(folder, library.VectorIndex)),
  );
  rmSync(folder, { recursive: true });
  let found = 0;
  for (const id of upTo(queryCount).map(() => `doc-${prng.below(rows)}`))
    found += Number((await loaded.search(index.get(id)!, 1))[0]!.distance === 0);
  table(
    `An index of vectors of ${columns} values, at most ${digits(distinct)} distinct: cosine, m 16, efConstruction 16`,
    [
      'vectors',
      'upsert, s',
      'save, s',
      'load, s',
      'peak memory until saved, GiB',
      'share that finds itself',
    ],
    [
      [loaded.size, addMs / 1000, saveMs / 1000, loadMs / 1000, peakGiB, found / queryCount].map(
        digits,
      ),
    ],
  );
}

// First, because the peak memory is that of the process so far.
if (isRequested('million')) await measureMillion();
if (smoke) await compareOn({ name: 'drawn', metric: 'cosine', rows: toRows(drawVectors(300, 16)) });
else if (values.parts !== 'million')
  for (const name of values.data.split(',')) {
    const set = await loadEmbeddings(library, name);
    if (set) await compareOn(set);
  }
await library.close();
