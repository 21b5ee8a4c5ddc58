// Ways to execute a training, and a seeded all-pairs sample of them.
import { createPrng } from '../../../src/base/prng.ts';
import { all } from '../../helpers/long.ts';
import { trainShared } from '../../helpers/models.ts';
import {
  resumeTraining,
  parseTrainJob,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';
import { drawRows, drawTestRows, drawTrainingRows, sortRows } from './datasets.ts';
import { isListed, refusals } from './exemptions.ts';
import {
  canSpill,
  createPath,
  fit,
  formatTraining,
  formatWarmStart,
  quietHooks,
  takesWarmStart,
  type Fit,
  type Training,
} from './jobs.ts';
import type { Cell } from './table.ts';
import { assertAsGood } from './tolerances.ts';
import type { Variant } from './variants.ts';

export type Execution = {
  readonly threads: number;
  readonly hosts: number;
  readonly disk: boolean;
  /** The training is stopped halfway, and resumed from its state. */
  readonly checkpoint: boolean;
  readonly warmStart: boolean;
  /** The rows are sorted by label. */
  readonly sorted: boolean;
};

export const plainExecution: Execution = {
  threads: 1,
  hosts: 1,
  disk: false,
  checkpoint: false,
  warmStart: false,
  sorted: false,
};

function nameCell(variant: Variant, { threads, hosts, ...flags }: Execution): string {
  const set = Object.entries(flags).flatMap(([name, isSet]) => (isSet ? [name] : []));
  return [`${variant.name}: hosts ${hosts}`, `threads ${threads}`, ...set].join(', ');
}

/** Several hosts are simulated. The threads of a single host are real, unless its states are taken. */
export async function execute(
  variant: Variant,
  training: Training,
  execution: Execution,
): Promise<Fit> {
  const { threads, hosts, disk, checkpoint } = execution;
  const base = `${formatTraining(variant, training)} --threads ${threads}${disk ? ` --spill ${createPath()}` : ''}`;
  const directory = createPath();
  const line = `${base} --out ${directory}`;
  const place = { threads: new Array<number>(hosts).fill(threads), makeHost };
  const train = async () => {
    if (!checkpoint && hosts === 1 && threads > 1)
      return trainShared(parseTrainJob(line), quietHooks);
    const { states } = checkpoint ? await takeAllCheckpoints(base, place) : { states: [] };
    const state = states[states.length >> 1];
    return state
      ? resumeTraining(line, place, state)
      : trainOnSite(parseTrainJob(line), place, () => ({}));
  };
  return { variant, directory, result: await train() };
}

/** The lasso cross-validates 100 values of λ on the mixed table, which takes simulated hosts many seconds. */
const shortenPath = (variant: Variant): Variant =>
  !all && variant.name === 'lasso regression mixed'
    ? { ...variant, options: '--cv 5 --path 8' }
    : variant;

/** Asserts that an execution gives a model as good as one worker on one host does, with the rows in random order. */
export async function checkExecution(given: Variant, execution: Execution): Promise<void> {
  const variant = shortenPath(given);
  const first =
    execution.warmStart && (await fit(variant, { rows: drawRows(variant, { seed: 3 }) }));
  const options = first ? formatWarmStart(first) : '';
  const rows = drawTrainingRows(variant);
  const model = await execute(
    variant,
    { rows: execution.sorted ? sortRows(rows) : rows, options },
    execution,
  );
  await assertAsGood(model, { rows, options, test: drawTestRows(variant) });
}

function listExecutions(variant: Variant): readonly Execution[] {
  const levels: { readonly [Factor in keyof Execution]: readonly Execution[Factor][] } = {
    threads: [1, 3],
    hosts: [1, 2, 3],
    disk: canSpill(variant) ? [false, true] : [false],
    checkpoint: [false, true],
    warmStart: takesWarmStart(variant) ? [false, true] : [false],
    sorted: [false, true],
  };
  const product = Object.entries(levels).reduce(
    (partial, [factor, values]) =>
      partial.flatMap((one) => values.map((value) => ({ ...one, [factor]: value }))),
    [plainExecution],
  );
  // The command line refuses --checkpoint with --spill.
  const possible = product.filter(({ disk, checkpoint }) => !(disk && checkpoint));
  return possible.filter((execution) => !isListed(refusals, nameCell(variant, execution)));
}

/** The pairs that a cell covers: the variant with each level, and any two levels for its model. */
function listPairs({ name, model }: Variant, execution: Execution): readonly string[] {
  const levels = Object.entries(execution).map(([factor, value]) => `${factor}=${value}`);
  return levels.flatMap((level, i) => [
    `${name} ${level}`,
    ...levels.slice(0, i).map((other) => `${model.name} ${other} ${level}`),
  ]);
}

/** Greedily picks executions for each variant until every pair that can occur is covered. */
function samplePairwise(variants: readonly Variant[]) {
  const covered = new Set<string>();
  return variants.flatMap((variant) => {
    const prng = createPrng(63, variant.name.length);
    const candidates = listExecutions(variant)
      .map((execution) => ({
        execution,
        pairs: listPairs(variant, execution),
        key: prng.uniform(),
      }))
      .sort((p, q) => p.key - q.key);
    const picked: { readonly variant: Variant; readonly execution: Execution }[] = [];
    for (;;) {
      const gains = candidates.map(
        ({ pairs }) => pairs.filter((pair) => !covered.has(pair)).length,
      );
      const gain = Math.max(...gains);
      if (gain === 0) return picked;
      const { execution, pairs } = candidates[gains.indexOf(gain)]!;
      for (const pair of pairs) covered.add(pair);
      picked.push({ variant, execution });
    }
  });
}

export const listPairwiseCells = (variants: readonly Variant[]): readonly Cell[] =>
  samplePairwise(variants).map(({ variant, execution }) => ({
    name: nameCell(variant, execution),
    variant,
    check: () => checkExecution(variant, execution),
  }));
