// Large models on 1, 2 and 4 hosts of this machine: the memory of each host, and the processor time of all. It needs 24 GB
// of memory and 20 GB of disk.
//
//   largest     a model that one host refuses; 1.8 times as large on two hosts, and 3.3 times on four
//   trillion    lda with a million topics and a million words, on four hosts
//
// PERPETUUM_BENCH_ROWS chooses some tables or models, with commas: `largest,mf` is the largest mf alone.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { closeFile } from '../src/models/store/safetensors.ts';
import { parseCard } from '../src/models/store/card.ts';
import { openTensors } from '../src/models/store/on-disk-rows.ts';
import { digits, parameter, smoke, table } from './bench.ts';
import { run } from './command.ts';
import { documents, longTail, randomRows, ratings } from './large/data.ts';
import { built, trainOn, type ResourceUsage } from './large/hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-large-'));
const [data, model] = [join(folder, 'data'), join(folder, 'model')];

/** A training of some size. `args` writes its data. */
type Kind = { readonly unit: string; readonly size: number; args(size: number): readonly string[] };

const words = (line: string) => line.split(' ');

const program = (vectors: number, rows: number) => [
  built('large-table.js'),
  randomRows(data, { rows, columns: 50, classes: 2, value: 1 }),
  ...words(`--vectors ${vectors} --consistency bsp`),
];

/** Sizes that one host has no memory for. */
const largest: Readonly<Record<string, Kind>> = {
  mf: {
    unit: 'users, rank 512',
    size: 1_930_000,
    args: (users) => [
      'mf',
      ratings(data, { count: users, users, items: 1000 }),
      ...words('--n-components 512 --max-iter 1'),
    ],
  },
  lda: {
    unit: 'tokens of a million words, 1,000 topics',
    size: 160_000_000,
    args: (tokens) => [
      'lda',
      documents(data, { tokens, words: Math.min(tokens, 1_000_000) }),
      ...words('--n-components 1000 --max-iter 1 --window 100000'),
    ],
  },
  logistic: {
    unit: 'columns that occur',
    size: 28_700_000,
    args: (columns) => [
      'logistic',
      longTail(data, columns),
      ...words('--lambda 1e-4 --max-iter 2'),
    ],
  },
  program: {
    unit: 'rows of 256 numbers in a table',
    size: 3_200_000,
    args: (vectors) => program(vectors, 1000),
  },
};

const chosen = process.env['PERPETUUM_BENCH_ROWS']?.split(',') ?? [];
/** True if `name` is chosen, or no other name of its list is. */
const isChosen = (name: string, list: readonly string[]) =>
  chosen.includes(name) || !chosen.some((other) => list.includes(other));
const kinds = Object.entries(largest).filter(([name]) => isChosen(name, Object.keys(largest)));

const megabytes = (bytes: readonly number[]) =>
  bytes.map((own) => (own / 1e6).toFixed(0)).join(', ');
const count = (value: number) => value.toLocaleString('en-US');

/** A size that takes no time and no memory: its run measures what processes take by themselves. */
const tiny = 4000;

const formatCells = ({ done, bytes, seconds }: ResourceUsage) =>
  done === undefined ? ['refused', ''] : [megabytes(bytes), digits(seconds)];

/** Requests to a service: its first ones, and as many more as let V8's heap reach its size. */
const requests = [1000, parameter('requests', 1000, 100_000)];

/** A process that recommends with the saved model of so many users. */
function runService(users: number): string[][] {
  const line = [built('recommender.js'), model, ...[users, ...requests].map(String)];
  const { output, failed } = run(process.execPath, line);
  if (failed) throw new Error(output);
  const saved = readdirSync(model).reduce((sum, file) => sum + statSync(join(model, file)).size, 0);
  return requests.map((asked, i) => {
    const { bytes, ms } = JSON.parse(output.split('\n')[i]!) as Record<'bytes' | 'ms', number>;
    const which = `${i === 0 ? 'first' : 'next'} ${count(asked)}`;
    return [megabytes([saved]), which, megabytes([bytes]), digits(ms)];
  });
}

/** Measures the saved model, and beside it a tiny one, which shows what Node and the library take by themselves. */
function measureService(users: number): void {
  const large = runService(users);
  trainOn(1, largest['mf']!.args(tiny), folder);
  const header = ['MB of the model', 'requests', 'MB of the process', 'ms for a user, median'];
  table('A service with the largest mf, and with a tiny one', header, [
    ...large,
    ...runService(tiny),
  ]);
}

function measureLargest(): void {
  const casts = [
    { hosts: 1, times: 1 },
    { hosts: 2, times: 1.8 },
    { hosts: 4, times: 3.3 },
  ].slice(smoke ? -1 : 0);
  const rows = kinds.flatMap(([name, { unit, size, args }]) =>
    casts.map(({ hosts, times }) => {
      const own = Math.round(times * parameter('size', tiny, size));
      const used = trainOn(hosts, args(own), folder);
      if (name === 'mf' && hosts === 4 && used.done) measureService(own);
      return [`${name}: ${count(own)} ${unit}`, String(hosts), ...formatCells(used)];
    }),
  );
  table('Models that one host has no memory for', ['', 'hosts', 'MB of each', 's'], rows);
}

/** Counts that are not 0 in the saved model. */
function savedCounts(): number {
  const { card } = parseCard(model, readFileSync(join(model, 'model.json'), 'utf8'));
  const { files, tensors } = openTensors(model, card);
  files.forEach(closeFile);
  return tensors.find(({ name }) => name === 'word_counts')?.shape[0] ?? 0;
}

function measureTrillion(): void {
  const most = parameter('topics and words', 1000, 1_000_000);
  const tokens = parameter('tokens', 20_000, 200_000_000);
  // One window: each of them sends all words round.
  const options = words(`--n-components ${most} --max-iter 1 --window 100000`);
  const used = trainOn(4, ['lda', documents(data, { tokens, words: most }), ...options], folder);
  const sizes = [tokens, most * most, used.done ? savedCounts() : 0].map(count);
  const header = ['tokens', 'topics × words', 'counts that are not 0', 'MB of each', 's'];
  table('A million topics × a million words, on 4 hosts', header, [
    [...sizes, ...formatCells(used)],
  ]);
}

const tables = { largest: measureLargest, trillion: measureTrillion };
try {
  for (const [name, measure] of Object.entries(tables)) {
    if (isChosen(name, Object.keys(tables))) measure();
  }
} finally {
  rmSync(folder, { recursive: true });
}
