// Large models on 1, 2 and 4 hosts of this machine: the memory of each host, and the processor time of all. It needs 24 GB
// of memory and 20 GB of disk.
//
//   shares      one model on each number of hosts
//   largest     a model that one host refuses; 1.8 times as large on two hosts, and 3.3 times on four
//   trillion    lda with a million topics and a million words, on four hosts
//
// PERPETUUM_BENCH_ROWS chooses some tables or models, with commas: `largest,mf` is the largest mf alone.
// PERPETUUM_BENCH_REPEATS: runs of each command in `shares`, default 3.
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

const shares: Readonly<Record<string, Kind>> = {
  mf: {
    unit: 'users with 10 ratings of 100,000 items, rank 256, 5 passes',
    size: 1_000_000,
    args: (users) => [
      'mf',
      ratings(data, { count: 10 * users, users, items: users / 10 }),
      ...words('--rank 256 --passes 5'),
    ],
  },
  lda: {
    unit: 'tokens of a million words, 1,000 topics, 5 passes',
    size: 40_000_000,
    args: (tokens) => [
      'lda',
      documents(data, { tokens, words: tokens / 40 }),
      ...words('--topics 1000 --passes 5'),
    ],
  },
  logistic: {
    unit: 'entries in 40 million columns, of which 8.8 million occur',
    size: 10_000_000,
    args: (entries) => [
      'logistic',
      randomRows(data, { rows: entries / 50, columns: 4 * entries, classes: 2, value: 1 }),
      ...words('--lambda 1e-4'),
    ],
  },
  mlr: {
    unit: 'entries in 200,000 columns, 20 classes',
    size: 1_000_000,
    args: (entries) => [
      'mlr',
      randomRows(data, { rows: entries / 50, columns: entries / 5, classes: 20, value: 0.14 }),
      ...words('--lambda 1e-4'),
    ],
  },
  svm: {
    unit: 'entries in 2 million columns, 5 classes',
    size: 18_000_000,
    args: (entries) => [
      'svm',
      randomRows(data, { rows: entries / 50, columns: entries / 9, classes: 5, value: 0.14 }),
      ...words('--lambda 1e-4'),
    ],
  },
  program: {
    unit: 'rows of 256 numbers in a table',
    size: 2_000_000,
    args: (vectors) => program(vectors, vectors / 10),
  },
};

/** Sizes that one host has no memory for. */
const largest: Readonly<Record<string, Kind>> = {
  mf: {
    unit: 'users, rank 512',
    size: 1_930_000,
    args: (users) => [
      'mf',
      ratings(data, { count: users, users, items: 1000 }),
      ...words('--rank 512 --passes 1'),
    ],
  },
  lda: {
    unit: 'tokens of a million words, 1,000 topics',
    size: 160_000_000,
    args: (tokens) => [
      'lda',
      documents(data, { tokens, words: Math.min(tokens, 1_000_000) }),
      ...words('--topics 1000 --passes 1 --window 100000'),
    ],
  },
  logistic: {
    unit: 'columns that occur',
    size: 28_700_000,
    args: (columns) => ['logistic', longTail(data, columns), ...words('--lambda 1e-4 --passes 2')],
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
const selectChosen = (kinds: typeof shares) =>
  Object.entries(kinds).filter(([name]) => isChosen(name, Object.keys(shares)));

const megabytes = (bytes: readonly number[]) =>
  bytes.map((own) => (own / 1e6).toFixed(0)).join(', ');
const count = (value: number) => value.toLocaleString('en-US');

/** A size that takes no time and no memory: its run measures what processes take by themselves. */
const tiny = 4000;

/** The bound on each host's memory: 1.3 times its share of model and data, and 250 MB. */
const memoryBound = (bytes: number, hosts: number) => (1.3 * bytes) / hosts + 250e6;

const repeats = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 3);

/** Trains on each number of hosts, interleaved. Returns for each the minimum time and the maximum memory. */
function trainInterleaved(
  casts: readonly number[],
  args: readonly string[],
): readonly ResourceUsage[] {
  const turns = Array.from({ length: repeats }, () =>
    casts.map((hosts) => trainOn(hosts, args, folder)),
  );
  return casts.map((_, i) => {
    const runs = turns.map((turn) => turn[i]!).sort((a, b) => b.bytes[0]! - a.bytes[0]!);
    return { ...runs[0]!, seconds: Math.min(...runs.map(({ seconds }) => seconds)) };
  });
}

function measureShares(): void {
  const casts = smoke ? [1, 2] : [1, 2, 4];
  const rows = selectChosen(shares).flatMap(([name, { unit, size, args }]) => {
    const starts = trainInterleaved(casts, args(tiny));
    const used = trainInterleaved(casts, args(parameter('size', 2 * tiny, size)));
    const work = used.map(({ seconds }, i) => seconds - starts[i]!.seconds);
    const held = used[0]!.bytes[0]! - starts[0]!.bytes[0]!;
    return used.map(({ bytes, done }, i) => [
      i === 0 ? `${name}: ${count(size)} ${unit}` : '',
      String(casts[i]),
      megabytes(bytes),
      megabytes([memoryBound(held, casts[i]!)]),
      digits(work[i]!),
      digits(work[i]! / work[0]!),
      done?.modelHash.slice(0, 8) ?? 'refused',
    ]);
  });
  const header = ['', 'hosts', 'MB of each', 'bound', 's', '× one host', 'model'];
  table('Memory of each host, and processor time of all without their start', header, rows);
}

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
  const rows = selectChosen(largest).flatMap(([name, { unit, size, args }]) =>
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
  const options = words(`--topics ${most} --passes 1 --window 100000`);
  const used = trainOn(4, ['lda', documents(data, { tokens, words: most }), ...options], folder);
  const sizes = [tokens, most * most, used.done ? savedCounts() : 0].map(count);
  const header = ['tokens', 'topics × words', 'counts that are not 0', 'MB of each', 's'];
  table('A million topics × a million words, on 4 hosts', header, [
    [...sizes, ...formatCells(used)],
  ]);
}

const tables = { shares: measureShares, largest: measureLargest, trillion: measureTrillion };
try {
  for (const [name, measure] of Object.entries(tables)) {
    if (isChosen(name, Object.keys(tables))) measure();
  }
} finally {
  rmSync(folder, { recursive: true });
}
