// Time to an objective with `bsp` and with `essp`, on four host processes of which one stalls in turn. The job is mlr by
// SGD on a9a. Pushes sleep to a fixed length, so that four hosts do not compete for few cores; for half of the time one
// host stalls for four pushes (bench/programs/stalling-mlr.ts). The objective is computed here, from the saved weights.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { sumBy } from '../../src/base/lists.ts';
import type { TrainDone } from '../../src/jobs/job.ts';
import { parameter } from '../bench.ts';
import { run } from '../command.ts';
import { built } from '../large/hosts.ts';
import { parseDone } from './hosts.ts';

const [hosts, pushMs, stallPushes, lambda] = [4, 10, 4, 1e-4];
/** The target is this share above the objective that `bsp` reaches in `minPasses`. */
const tolerance = 1e-3;
const [minPasses, maxPasses] = [2, 6];
const dataPath = built('../../examples/data/a9a.gz');

const policyFlags = {
  bsp: ['--consistency', 'bsp'],
  essp: ['--consistency', 'essp', '--staleness', String(stallPushes)],
} as const;

export type StallRun = {
  /** Seconds of the training, without starting the hosts and loading. */
  readonly seconds: number;
  readonly passes: number;
  readonly objective: number;
};

export type StallTimes = Readonly<Record<keyof typeof policyFlags, readonly StallRun[]>> & {
  readonly target: number;
};

/** Each row's class, and the columns in which it is 1; all others are 0. */
function readRows() {
  const lines = gunzipSync(readFileSync(dataPath)).toString().trim().split('\n');
  return lines.map((line) => {
    const [label, ...entries] = line.trim().split(' ');
    return { label: Number(label) > 0 ? 1 : 0, columns: entries.map((text) => parseInt(text) - 1) };
  });
}

type Rows = ReturnType<typeof readRows>;

/** mlr's objective at the saved table, which has two weights for each column, and then the intercepts. */
function computeObjective(folder: string, rows: Rows): number {
  const file = readFileSync(join(folder, 'weights.safetensors'));
  const weights = new Float32Array(Uint8Array.from(file.subarray(8 + file.readUInt32LE())).buffer);
  const intercept = weights.length / 2 - 1;
  const loss = sumBy(rows, ({ label, columns }) => {
    const margin = sumBy([...columns, intercept], (j) => weights[2 * j + 1]! - weights[2 * j]!);
    return Math.log1p(Math.exp(label === 1 ? -margin : margin));
  });
  const squares = sumBy([...weights.subarray(0, 2 * intercept)], (weight) => weight ** 2);
  return loss / rows.length + (lambda / 2) * squares;
}

function train(flags: readonly string[], passes: number, rows: Rows): StallRun {
  const model = { lambda, intercept: true, batchSize: 512, learningRate: 2.9 };
  const stalls = { hosts, pushMs, stallMs: stallPushes * pushMs, inTurn: true };
  const settings = Object.entries({ ...model, ...stalls });
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-stalls-'));
  try {
    const out = join(folder, 'model');
    const { output, failed } = run(process.execPath, [
      ...[built('cli.js'), 'launch', '--local', String(hosts), '--'],
      ...['train', built('stalling-mlr.js'), dataPath, '--passes', String(passes), ...flags],
      ...settings.flatMap(([name, value]) => ['--set', `${name}=${value}`]),
      ...['--threads', '1', '--partitions', String(hosts), '--out', out, '--json', '--quiet'],
    ]);
    if (failed) throw new Error(`stalling-mlr ${flags.join(' ')}: ${output}`);
    const { seconds } = parseDone<TrainDone>(output);
    return { seconds: seconds.train, passes, objective: computeObjective(out, rows) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Five runs of each policy, in turns. A run that misses the target is repeated with one more pass. */
export function measureStalls(): StallTimes {
  const rows = readRows();
  const first = train(policyFlags.bsp, minPasses, rows);
  const target = (1 + tolerance) * first.objective;
  const reachTarget = (flags: readonly string[]): StallRun => {
    for (let passes = minPasses; passes <= maxPasses; passes++) {
      const result = train(flags, passes, rows);
      if (result.objective <= target) return result;
    }
    throw new Error(`${flags.join(' ')} misses the objective ${target} after ${maxPasses} passes`);
  };
  const [bsp, essp] = [[first], [reachTarget(policyFlags.essp)]];
  while (bsp.length < parameter('runs', 1, 5)) {
    bsp.push(reachTarget(policyFlags.bsp));
    essp.push(reachTarget(policyFlags.essp));
  }
  return { target, bsp, essp };
}
