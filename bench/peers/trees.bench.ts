// Trees against XGBoost, scikit-learn and ranger on the same tables, whole processes with loading: interleaved, the
// fastest of each, with the accuracy on held-out rows beside it. Boosting: turns of depth 6, η = 0.1. Forests: 100
// trees. Processor time is that of all threads; memory is the peak of the process, if GNU time is installed. Last
// comes the time of a forest for one row in the caller's thread.
//
// PERPETUUM_BENCH_DATA names the folder of the originals (letter/, adult/). Peers are those of
// environment.yml, and R's ranger. Selection of rows: PERPETUUM_BENCH_ROWS
// (result-cache.ts).
import { closeSync, existsSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { digits, parameter, smoke, table } from '../bench.ts';
import { createPrng } from '../../src/base/prng.ts';
import { close, RandomForest } from '../../src/index.ts';
import { work } from './data.ts';
import { loadOrMeasure } from './result-cache.ts';
import { timed } from './measure.ts';
import { python } from './python.ts';

const cli = fileURLToPath(new URL('./cli.js', import.meta.url));
const scripts = fileURLToPath(new URL('../../bench/peers/scripts/', import.meta.url));
const originals = process.env['PERPETUUM_BENCH_DATA'] ?? '';
const [rounds, trees] = [parameter('turns', 1, 2), parameter('trees', 5, 100)];
/** Programs that take longer are not run again. */
const longSeconds = 10;

type Table = {
  readonly name: string;
  /** Default 2. */
  readonly threads?: number;
  readonly train: string;
  readonly test: string;
  /** Number of the label's column, from 0. */
  readonly label: number;
  readonly trees: number;
  /** All trees are grown, however many the table is worth. */
  readonly growsAll?: true;
  /** Those that get to an end in a minute. */
  readonly programs: readonly string[];
};

const put = (name: string, lines: readonly string[]): string => {
  const path = join(work, name);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
};

const readLines = (file: string) =>
  gunzipSync(readFileSync(join(originals, file)))
    .toString('latin1')
    .split('\n');

/** Two blobs, for a smoke run. */
function generateTable(): Table {
  const prng = createPrng(1);
  const lines = Array.from({ length: 120 }, (_, i) => {
    return `${i % 2 ? 'a' : 'b'},${(i % 2) + prng.uniform()},${prng.uniform()}`;
  });
  const [train, test] = [put('t.csv', lines.slice(40)), put('u.csv', lines.slice(0, 40))];
  return { name: 'smoke', train, test, label: 0, trees, programs: ['perpetuum'] };
}

function letter(): Table {
  const lines = readLines('letter/letter.csv.gz').filter((line) => line !== '');
  const [train, test] = [lines.slice(0, 16_000), lines.slice(16_000)];
  return {
    name: 'letter',
    train: put('letter.csv', train),
    test: put('letter.t.csv', test),
    label: 0,
    trees,
    programs: ['perpetuum', 'XGBoost', 'ranger'],
  };
}

function adult(): Table {
  // The test file begins with a remark, and its labels end with a full stop.
  const rows = (file: string) =>
    readLines(file).flatMap((line) => (/^\d/.test(line) ? [line.replace(/\.$/, '')] : []));
  const train = put('adult.csv', rows('adult/adult.data.gz'));
  const test = put('adult.t.csv', rows('adult/adult.test.gz'));
  const programs = ['perpetuum', 'XGBoost', 'scikit-learn', 'ranger'];
  return { name: 'adult', train, test, label: 14, trees, programs };
}

/** Writes rows of numbers, seven of which count, to train on or to test. */
function writeNumbers(name: string, end: '' | '.t', rows: number, columns: number): string {
  const path = join(work, `${name}${end}.csv`);
  if (existsSync(path)) return path;
  const prng = createPrng(end === '' ? 2 : 3);
  const file = openSync(`${path}.new`, 'w');
  for (let done = 0; done < rows; done += 1000) {
    const lines = Array.from({ length: Math.min(1000, rows - done) }, () => {
      const x = Array.from({ length: columns }, () => 2 * prng.uniform() - 1);
      const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0] = x;
      const score = 3 * a * b + Math.sin(4 * c) + d * d + (e > 0 ? f : 0) + g - 0.33;
      const noise = prng.uniform() + prng.uniform() - 1;
      return `${score + noise > 0 ? 1 : 0},${x.map((value) => value.toFixed(4)).join()}\n`;
    });
    writeFileSync(file, lines.join(''));
  }
  closeSync(file);
  renameSync(`${path}.new`, path);
  return path;
}

function million(): Table {
  const train = writeNumbers('million', '', 1_000_000, 50);
  const test = writeNumbers('million', '.t', 50_000, 50);
  const programs = ['perpetuum boosting', 'XGBoost'];
  return { name: 'a million rows', train, test, label: 0, trees: 50, programs };
}

type Program = readonly [name: string, command: (of: Table) => readonly string[]];

const ours = (model: string): Program => [
  `perpetuum ${model}`,
  ({ train, test, label, trees: count, threads = 2, growsAll }) => [
    process.execPath,
    cli,
    'train',
    model,
    train,
    '--test',
    test,
    '--label',
    String(label),
    '--trees',
    String(count),
    '--threads',
    String(threads),
    '--json',
    '--quiet',
    ...(growsAll ? ['--early-stopping', 'no'] : []),
  ],
];
const peer = (name: string, start: readonly string[]): Program => [
  name,
  ({ train, test, label, trees: count, threads = 2 }) => [
    ...start,
    train,
    test,
    String(label),
    String(count),
    String(threads),
  ],
];
const script = [python, `${scripts}trees.py`];
const programs: readonly Program[] = [
  ours('boosting'),
  peer('XGBoost hist', [...script, 'xgboost']),
  peer('scikit-learn HistGradientBoosting', [...script, 'sklearn']),
  ours('random-forest'),
  peer('ranger', ['Rscript', `${scripts}ranger.R`]),
];

type Run = {
  readonly wall: number;
  readonly cpu: number;
  /** Seconds of training, bins included. */
  readonly train: number;
  readonly accuracy: number;
  readonly memory: number;
};

const gnuTime = '/usr/bin/time';
const memoryFile = join(work, 'memory');

function runTimed(command: readonly string[]): Run {
  const watched = existsSync(gnuTime) ? [gnuTime, '-f', '%M', '-o', memoryFile] : [];
  const { stdout, wall, cpu } = timed([...watched, ...command])!;
  const memory = watched.length > 0 ? Number(readFileSync(memoryFile, 'utf8')) / 1024 : NaN;
  const readField = (name: string) => Number(new RegExp(`"${name}": ?([\\d.]+)`).exec(stdout)?.[1]);
  return { wall, cpu, train: readField('train'), accuracy: readField('accuracy'), memory };
}

type Measured = { readonly when: string; readonly runs: readonly (readonly [string, Run])[] };

function measure(of: Table): Measured {
  const chosen = programs.filter(([name]) => of.programs.some((own) => name.startsWith(own)));
  const runs = new Map<string, Run>();
  for (let turn = 0; turn < rounds; turn++) {
    for (const [name, command] of chosen) {
      const best = runs.get(name);
      if (best !== undefined && best.wall > longSeconds) continue;
      const run = runTimed(command(of));
      if (best === undefined || run.wall < best.wall) runs.set(name, run);
    }
  }
  return { when: new Date().toISOString().slice(0, 16), runs: [...runs] };
}

const isThere = existsSync(join(originals, 'letter/letter.csv.gz'));
if (!smoke && !isThere)
  console.log('LEFT OUT: PERPETUUM_BENCH_DATA names no folder with letter/\n');
const sets: readonly (readonly [string, () => Table])[] = smoke
  ? [['smoke', generateTable]]
  : [
      ...(isThere ? [['letter', letter] as const, ['adult', adult] as const] : []),
      ['million', million],
    ];
for (const [name, make] of sets) {
  const kept = await loadOrMeasure(`trees ${name}`, () => measure(make()));
  if (kept === undefined) continue;
  const rows = kept.runs.map(([program, { wall, cpu, accuracy, memory }]) => {
    const most = Number.isFinite(memory) ? String(Math.round(memory)) : '–';
    return [program, digits(wall), digits(cpu), most, `${(100 * accuracy).toFixed(2)} %`];
  });
  const head = ['', 'seconds', 'processor seconds', 'MiB', 'accuracy'];
  table(`trees: ${name}, 2 threads (${kept.when})`, head, rows);
}

/** Rows, columns and trees of tables that show the cost of trees alone. */
const shapes = smoke
  ? [[200, 7, 3] as const]
  : [[15_000, 10, 200] as const, [5000, 28, 200] as const, [400_000, 40, 50] as const];

/** Ours and XGBoost. */
const growers = programs.slice(0, smoke ? 1 : 2);

function createTable([rows, columns, count]: (typeof shapes)[number], threads: number): Table {
  const name = `${rows}x${columns}`;
  const train = writeNumbers(name, '', rows, columns);
  const test = writeNumbers(name, '.t', 100, columns);
  return { name, train, test, label: 0, trees: count, threads, growsAll: true, programs: [] };
}

/** The minimum of field `of` over interleaved runs of some commands. */
function measureMinimum(commands: readonly (readonly string[])[], of: 'cpu' | 'train'): number[] {
  const least = commands.map(() => Infinity);
  for (let turn = 0; turn < rounds; turn++) {
    commands.forEach((command, i) => (least[i] = Math.min(least[i]!, runTimed(command)[of])));
  }
  return least;
}

/**
 * Processor seconds of one thread for all trees but the first: the time of a process with all, minus that with one.
 * So the start, loading and bins are left out, and other work on the machine counts little.
 */
function growing(shape: (typeof shapes)[number]): readonly number[] {
  const own = createTable(shape, 1);
  const commands = growers.flatMap(([, command]) => [command(own), command({ ...own, trees: 1 })]);
  const least = measureMinimum(commands, 'cpu');
  return growers.map((_, i) => least[2 * i]! - least[2 * i + 1]!);
}

/** Seconds of training with two threads. */
const training = (shape: (typeof shapes)[number]): readonly number[] =>
  measureMinimum(
    growers.map(([, command]) => command(createTable(shape, 2))),
    'train',
  );

const treeTimings = [
  ['trees alone, processor seconds of one thread', 'trees alone', growing],
  ['training with bins, seconds with two threads', 'trees trained', training],
] as const;
for (const [title, kept, measured] of treeTimings) {
  const found: string[][] = [];
  for (const shape of shapes) {
    const [rows, columns, count] = shape;
    const name = `${rows.toLocaleString('en')} × ${columns}, ${count} trees`;
    const seconds = await loadOrMeasure(`${kept} ${name}`, () => measured(shape));
    if (seconds !== undefined) found.push([name, ...seconds.map(digits)]);
  }
  table(title, ['', 'perpetuum', 'XGBoost hist'], found);
}

/** Microseconds of a prediction of one row, the minimum of some rounds. */
async function oneRow(): Promise<number> {
  const prng = createPrng(3);
  const lines = smoke ? [] : readLines('letter/letter.csv.gz').filter((line) => line !== '');
  const cells = lines.map((line) => line.split(','));
  const X = smoke
    ? Array.from({ length: 60 }, () => [prng.uniform(), prng.uniform()])
    : cells.map((row) => row.slice(1).map(Number));
  const y = smoke ? X.map(([a = 0]) => (a > 0.5 ? 'a' : 'b')) : cells.map(([label = '']) => label);
  const model = await new RandomForest({ trees, threads: 2 }).fit(X, y);
  let least = Infinity;
  for (let round = 0; round < 5; round++) {
    const started = performance.now();
    for (const row of X) model.predictOne(row);
    least = Math.min(least, (1000 * (performance.now() - started)) / X.length);
  }
  await close();
  return least;
}
if (smoke || isThere) {
  const found = await loadOrMeasure('trees one row', oneRow);
  if (found !== undefined) {
    table(
      `one row by a forest of ${trees} trees on letter`,
      ['', 'µs'],
      [['predictOne', digits(found)]],
    );
  }
}
