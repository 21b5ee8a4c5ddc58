// Time to a test log loss for a factorization machine, on clicks with planted pairwise effects; Linux only. Every thread is
// pinned to a core. The target is about 1 % above the tuned C loop's loss after one pass; the true model's is 0.317.
//
//   PERPETUUM_BENCH_ROWS      the programs to measure, by parts of their names (peers/result-cache.ts)
//   PERPETUUM_BENCH_REPEATS   runs of each program, default 3
//   PERPETUUM_BENCH_FM        options of `fm`, in place of the tuned ones
import { digits, reportFailure, smoke, table } from './bench.ts';
import {
  listConsistencyPrograms,
  listSpeedPrograms,
  type Program,
  type Run,
} from './parameter-server/programs.ts';
import { isSelected, read, write } from './peers/result-cache.ts';
import { makeData } from './scale-out/data.ts';

const repeats = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 3);

type Comparison = {
  readonly title: string;
  readonly rows: number;
  readonly targetLoss: number;
  readonly listPrograms: () => readonly Program[];
};

const comparisons: readonly Comparison[] = [
  {
    title: 'Threads, hosts and peers',
    rows: 4_000_000,
    targetLoss: 0.41,
    listPrograms: listSpeedPrograms,
  },
  {
    title: '`essp` against `bsp` on two hosts',
    rows: 1_000_000,
    targetLoss: 0.45,
    listPrograms: listConsistencyPrograms,
  },
];

const cacheKey = (name: string) => `parameter-server ${name}`;
const readRuns = (name: string) => read<readonly Run[]>(cacheKey(name)) ?? [];

/** Runs the selected programs in turns. Each run is printed and cached at once; a program that fails is not run again. */
async function measure(programs: readonly Program[], { rows, targetLoss }: Comparison) {
  const selected = programs.filter(({ name }) => isSelected(name, readRuns(name).length > 0));
  const files = {
    train: makeData('pairwise-clicks.svm', rows),
    test: makeData('pairwise-clicks-test.svm', 200_000),
  };
  for (const { name } of selected) write(cacheKey(name), []);
  for (let turn = 0; turn < repeats; turn++) {
    for (const { name, once, run } of selected) {
      const earlier = readRuns(name);
      if (earlier.length < turn || (once && turn > 0)) continue;
      await reportFailure(name, async () => {
        const result = await run(files);
        write(cacheKey(name), [...earlier, result]);
        const [train, wall, loss, sent] = formatFigures([result], targetLoss);
        process.stderr.write(
          `=> ${name}: training ${train} s, command ${wall} s, loss ${loss}, ${sent} MB\n`,
        );
      });
    }
  }
}

const median = (runs: readonly Run[], figure: Exclude<keyof Run, 'options'>) =>
  runs.map((run) => run[figure]).sort((a, b) => a - b)[runs.length >> 1] ?? NaN;

const countMisses = (runs: readonly Run[], targetLoss: number) =>
  runs.filter(({ loss }) => !(Number.isFinite(loss) && loss <= targetLoss)).length;

function formatFigures(runs: readonly Run[], targetLoss: number): readonly string[] {
  const misses = countMisses(runs, targetLoss);
  return [
    digits(median(runs, 'train')),
    digits(median(runs, 'wall')),
    median(runs, 'loss').toFixed(4) +
      (misses > 0 ? ` (MISSED in ${misses} of ${runs.length})` : ''),
    digits(median(runs, 'bytesSent') / 1e6),
  ];
}

function print(programs: readonly Program[], { title, rows, targetLoss }: Comparison): void {
  const lines = programs.flatMap(({ name, baseline = name }) => {
    const [runs, baselineRuns] = [readRuns(name), readRuns(baseline)];
    if (runs.length === 0) return [];
    const isComparable = countMisses([...runs, ...baselineRuns], targetLoss) === 0;
    const speedUps = (['train', 'wall'] as const)
      .map((figure) => digits(median(baselineRuns, figure) / median(runs, figure)))
      .map((text) => (isComparable ? text : `(${text})`));
    return [
      [name, runs[0]!.options, `${runs.length}`, ...formatFigures(runs, targetLoss), ...speedUps],
    ];
  });
  const figures = ['training, s', 'command, s', 'test log loss', 'MB sent'];
  table(
    `${title}: ${digits(rows)} rows, to a test log loss of ${targetLoss}`,
    ['program', 'options', 'runs', ...figures, 'training speed-up', 'command speed-up'],
    lines,
  );
}

if (process.platform === 'linux') {
  console.log(
    'Medians of runs in turns. A speed-up is in parentheses if either side missed the loss.\n',
  );
  for (const comparison of comparisons) {
    const programs = comparison.listPrograms();
    await measure(programs, comparison);
    print(programs, comparison);
  }
} else {
  table('Parameter server', ['LEFT OUT'], [['pinning hosts to cores needs Linux']]);
}
