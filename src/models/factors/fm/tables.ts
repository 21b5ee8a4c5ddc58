// Declares the tables of layout.ts to the parameter server, with their initial values.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { getThreadKernels } from '../../../engine/memory/kernels.ts';
import type { Setup, TableSpec } from '../../../engine/program/program.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { FeatureCounts } from '../../core/parallel/feature-counts.ts';
import type { FmLayout, SavedRows } from './layout.ts';
import { describeRows } from './options.ts';
import { countOutputs } from './stored.ts';

export type TableSettings = FeatureCounts &
  SavedRows & {
    readonly layout: FmLayout;
    readonly nComponents: number;
    readonly rate: number;
    /** New factors start within ± this. */
    readonly range: number;
    /** See `fm_penalties`. */
    readonly penalty: Readonly<Record<'root' | 'constant' | 'linear', number>>;
    /** See `fm_initialize`. */
    readonly earlierCounts: number;
    readonly earlierSquare: number;
    readonly initialIntercept: readonly number[];
    /** The initial value of the intercept's accumulators. */
    readonly interceptSquares: number;
    /** Rows of other hosts that a host keeps of the sharded table. */
    readonly cacheRows: number;
  };

type FmSetup = Pick<Setup<TableSettings>, 'options' | 'hosts' | 'seed'> & {
  readonly data: Samples;
};

/** Initial values for a table whose row 0 has the position `offset`. */
function createInitializer({ options, data, seed }: FmSetup, offset: number) {
  const { layout, initialIntercept, interceptSquares } = options;
  const hasFactors = offset < layout.frequent;
  const operands = {
    ...options,
    ...options.penalty,
    seed,
    hasFactors,
    outputs: countOutputs(data),
  };
  return {
    fill({ first, last, at, rowBytes }, arena) {
      const skipped = !hasFactors && first === 0 ? 1 : 0;
      if (skipped)
        arena.f32.set(
          [...initialIntercept, 0, ...initialIntercept.map(() => interceptSquares)],
          at / 4,
        );
      const rows = {
        count: last - first - skipped,
        features: layout.features + 4 * (offset + first + skipped),
        out: at + skipped * rowBytes,
        rowBytes,
      };
      callKernel({ kernels: getThreadKernels(arena.memory) }, 'fm_initialize', rows, operands);
    },
  } satisfies TableSpec['initial'];
}

export function declareTables(setup: FmSetup): readonly TableSpec[] {
  const { layout, nComponents, cacheRows } = setup.options;
  const { frequent, replicated, rare } = layout;
  const shapes = describeRows(setup.data, nComponents);
  const declare = (name: string, offset: number, rows: number) => ({
    name,
    rows,
    ...(offset < frequent ? shapes.frequent : shapes.rare),
    initial: createInitializer(setup, offset),
    ...(name === 'sharded' && setup.hosts.length > 1
      ? ({ access: 'rows', reducer: 'adaptiveSum', cacheRows } as const)
      : ({ access: 'replicated', uses: { at: layout.uses + 4 * offset } } as const)),
  });
  return [
    declare('frequent', 0, replicated),
    declare('sharded', replicated, frequent - replicated),
    declare('rare', frequent, rare),
  ].filter(({ rows }) => rows > 0);
}
