// Time to a test log loss for a factorization machine, on clicks with planted pairwise effects; Linux only. Every thread is
// pinned to a core. The target is about 1 % above the tuned C loop's loss after one pass; the true model's is 0.317.
//
// The machine's speed drifts, so every turn begins with one thread of `fm`, and ratios are taken within turns. Eight hosts
// share the cores: their speed-up is a bound for separate machines, from the processor time of the busiest.
//
//   PERPETUUM_BENCH_ROWS      the programs to measure, by parts of their names (peers/result-cache.ts); one thread runs with any
//   PERPETUUM_BENCH_REPEATS   turns, default 5
//   PERPETUUM_BENCH_FM        options of `fm`, in place of the tuned ones
import { digits, reportFailure, smoke, table } from './bench.ts';
import { baseline, listPrograms, type Program, type Run } from './parameter-server/programs.ts';
import { isSelected, read, write } from './peers/result-cache.ts';
import { makeData } from './scale-out/data.ts';

const turnCount = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 5);
const [rows, targetLoss] = [4_000_000, 0.41];

/** A program's run, and the baseline's in the same turn. */
type Turn = Readonly<Record<'run' | 'baselineRun', Run>>;
type Figure = Exclude<keyof Run, 'options'>;

const cacheKey = (name: string) => `parameter-server turns ${name}`;
const readTurns = (name: string) => read<readonly Turn[]>(cacheKey(name)) ?? [];

/** Runs the selected programs in turns. Each run is printed and cached at once; a program that fails is not run again. */
async function measure(programs: readonly Program[]): Promise<void> {
  const selected = programs.filter(({ name }) => isSelected(name, readTurns(name).length > 0));
  const files = {
    train: makeData('pairwise-clicks.svm', rows),
    test: makeData('pairwise-clicks-test.svm', 200_000),
  };
  for (const { name } of selected) write(cacheKey(name), []);
  for (let turn = 0; turn < turnCount; turn++) {
    const due = selected.filter(
      ({ name, once }) => readTurns(name).length === turn && !(once && turn > 0),
    );
    if (due.length === 0) return;
    const baselineRun = await baseline.run(files);
    for (const program of due) {
      const { name } = program;
      await reportFailure(name, async () => {
        const result = {
          run: program === baseline ? baselineRun : await program.run(files),
          baselineRun,
        };
        write(cacheKey(name), [...readTurns(name), result]);
        const [train, cpu, wall, loss, sent, speedUp] = formatFigures(program, [result]);
        process.stderr.write(
          `=> ${name}: training ${train} s, CPU ${cpu} s, command ${wall} s, loss ${loss}, ${sent} MB, speed-up ${speedUp}\n`,
        );
      });
    }
  }
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

const missesTarget = ({ loss }: Run) => !(Number.isFinite(loss) && loss <= targetLoss);

function formatSpeedUp(turns: readonly Turn[], figure: Figure): string {
  const ratios = turns.map(({ run, baselineRun }) => baselineRun[figure]! / run[figure]!);
  const [least, most] = [Math.min(...ratios), Math.max(...ratios)];
  const text =
    digits(median(ratios)) + (least < most ? ` [${digits(least)}, ${digits(most)}]` : '');
  const isMissed = turns.some(({ run, baselineRun }) => [run, baselineRun].some(missesTarget));
  return isMissed ? `(${text})` : text;
}

function formatFigures({ isBound }: Program, turns: readonly Turn[]): readonly string[] {
  const medianOf = (figure: Figure) => median(turns.map(({ run }) => run[figure] ?? NaN));
  const misses = turns.filter(({ run }) => missesTarget(run)).length;
  return [
    isBound ? '-' : digits(medianOf('train')),
    digits(medianOf('cpu')),
    isBound ? '-' : digits(medianOf('wall')),
    medianOf('loss').toFixed(4) + (misses > 0 ? ` (MISSED in ${misses} of ${turns.length})` : ''),
    digits(medianOf('bytesSent') / 1e6),
    formatSpeedUp(turns, isBound ? 'cpu' : 'train'),
    isBound ? '-' : formatSpeedUp(turns, 'wall'),
  ];
}

function print(programs: readonly Program[]): void {
  const lines = programs.flatMap((program) => {
    const turns = readTurns(program.name);
    if (turns.length === 0) return [];
    return [
      [program.name, turns[0]!.run.options, `${turns.length}`, ...formatFigures(program, turns)],
    ];
  });
  const times = ['training, s', "busiest host's CPU, s", 'command, s'];
  const speedUps = ['training speed-up', 'command speed-up'];
  table(
    `Threads, hosts and peers: ${digits(rows)} rows, to a test log loss of ${targetLoss}`,
    [
      'program',
      'options',
      'turns',
      ...times,
      'test log loss',
      'MB to and from rank 0',
      ...speedUps,
    ],
    lines,
  );
}

if (process.platform === 'linux') {
  console.log(
    "Figures are medians. A speed-up is one thread's time over the row's in the same turn, with its range in brackets.\n" +
      'It is in parentheses if either side missed the loss. The bound compares processor times in training.\n',
  );
  const programs = [baseline, ...listPrograms()];
  await measure(programs);
  print(programs);
} else {
  table('Parameter server', ['LEFT OUT'], [['pinning hosts to cores needs Linux']]);
}
