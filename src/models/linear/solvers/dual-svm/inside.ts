// The workers' side of Newton and interior-point steps: the sums over the rows of a unit. The formulas are in
// assembly/margin: newton.ts for squared losses, interior.ts for the others, together.ts for Crammer–Singer.
import { storageCode } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import { cell, gramBytes, partOf, scoreBytes, sideBytesOf, type Inside } from './layout.ts';
import { chunks, type Push, type Unit } from './unit.ts';

/** f64 cells of the measures of a step: see measureSide in interior.ts. */
const sumCells = 6;

/** The kernel for each stage of a Newton or interior-point step. */
const kernels = {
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
const kernelsTogether = {
  ...kernels,
  begin: 'together_begin',
  system: 'together_system',
  foretell: 'together_foretell',
  step: 'together_step',
  end: 'together_end',
} as const;

/** The stages that accumulate a vector with a sum for each column. */
const summing: ReadonlySet<string> = new Set(['system', 'descend', 'product', 'diagonal', 'end']);

export function goInside(ctx: Push, own: Unit, { part, ...given }: Inside): void {
  const { arena, options, state } = ctx;
  const { unit, problem, line, shape } = own;
  const { data, d, K, cells, bytes, products, together } = shape;
  const clear = (at: number, length: number) => arena.wipe(at, length);
  const [w, G] = [ctx.buffer('point') + problem * bytes, ctx.buffer('grams')];
  const [sums, r] = [line + cell.loss * 8, partOf(ctx, shape, unit)];
  const besides = ctx.buffer('besides') + unit * 2 * bytes;
  const gram = products ? 0 : G + unit * gramBytes(shape);
  if (part === 'system' || part === 'descend') clear(gram, gramBytes(shape));
  if (summing.has(part)) clear(r, bytes);
  if (part === 'foretell') clear(besides, 2 * bytes);
  if (part !== 'begin' && part !== 'system') clear(sums, sumCells * 8);
  const source = { storage: storageCode[data.storage], d, scale: data.scale };
  const labels = { K, rowBytes: cells * 8, wanted: shape.wantedIn(problem) };
  const asked = { first: 0, step: 0, mu: 0, delta: 0, epsilon: options.epsilon, ...given };
  const right = part === 'foretell' ? besides : r;
  const places = { w, v: w, G: gram, sums, r: right, out: right, work: state.work };
  chunks(ctx, own, (row, count, directory) => {
    const at = (name: string, rowBytes: number) => own.at(name, rowBytes) + row * rowBytes;
    const [duals, sides] = [at('duals', cells * 8), at('sides', sideBytesOf(ctx))];
    call(ctx, (together ? kernelsTogether : kernels)[part], {
      ...source,
      ...labels,
      ...asked,
      ...places,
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
