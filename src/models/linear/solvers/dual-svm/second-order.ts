// The workers' side of Newton and interior-point steps: the sums over the rows of a unit. The formulas are in
// assembly/margin: newton.ts for squared losses, interior.ts for the others, collective.ts for Crammer–Singer.
import { storageCode } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import { cell, scoreBytes, getSideBytes, type SecondOrderCall } from './layout.ts';
import { forEachChunk, type Push, type Unit } from './unit.ts';

/** f64 cells of the measures of a step: see measureSide in interior.ts. */
const sumCells = 6;

const stageKernels = {
  score: 'newton_score',
  descend: 'newton_system',
  line: 'newton_line',
  product: 'logistic_product',
  diagonal: 'logistic_diagonal',
  begin: 'interior_begin',
  system: 'interior_system',
  foretell: 'interior_foretell',
  step: 'interior_step',
  end: 'interior_end',
} as const;
/** Kernels for Crammer–Singer, which solves all classes together and has no squared loss. */
const crammerSingerKernels = {
  ...stageKernels,
  begin: 'together_begin',
  system: 'together_system',
  foretell: 'together_foretell',
  step: 'together_step',
  end: 'together_end',
} as const;

export function runSecondOrderStage(
  ctx: Push,
  unit: Unit,
  { part, ...stageArgs }: SecondOrderCall,
): void {
  const { arena, options, state } = ctx;
  const { problem, line, shape } = unit;
  const { data, d, K, cells, bytes, together } = shape;
  const [w, sums] = [ctx.buffer('point') + problem * bytes, line + cell.loss * 8];
  const r = unit.term(part === 'foretell' ? 'besides' : 'parts');
  if (part !== 'begin' && part !== 'system') arena.wipe(sums, sumCells * 8);
  const source = { storage: storageCode[data.storage], d, scale: data.scale };
  const labels = { K, rowBytes: cells * 8, wanted: shape.positiveClass(problem) };
  const scalars = { first: 0, step: 0, mu: 0, delta: 0, epsilon: options.epsilon, ...stageArgs };
  const addresses = { w, v: w, G: unit.term('grams'), sums, r, out: r, work: state.work };
  forEachChunk(ctx, unit, (row, count, directory) => {
    const at = (name: string, rowBytes: number) => unit.at(name, rowBytes) + row * rowBytes;
    const [duals, sides] = [at('duals', cells * 8), at('sides', getSideBytes(ctx))];
    call(ctx, (together ? crammerSingerKernels : stageKernels)[part], {
      ...source,
      ...labels,
      ...scalars,
      ...addresses,
      count,
      directory,
      costs: at('costs', 8),
      mask: options.fold ? at('mask', 8) : 0,
      beta: duals,
      alpha: duals,
      sides,
      bounds: sides,
      h: sides,
      z: at('scores', scoreBytes(shape)),
    });
  });
  if ((part === 'end' || part === 'descend') && !together) {
    arena.f64[line / 8 + cell.sum] = arena.f64[r / 8 + d]!;
  }
}
