// Draws the weights η_t of medlda's classes, a group of classes at a time. Each class needs a K × K system that is a sum
// over all documents:
//
//   sum    each part adds up its documents; a reduce-scatter gives each host the systems of a share of the group
//   draw   the hosts factorize their systems and draw
import { assert } from '../../../base/assert.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { sumPartitions } from '../../../engine/program/partition-sums.ts';
import { tableWidth } from '../../../engine/memory/bindings/medlda/plan.ts';
import { hostOfWorker } from '../../core/parallel/phases.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import { partDocumentRange } from '../lda/windows.ts';
import { createRandomStream, splitIntoCalls, systemBytes, type MedldaContext } from './layout.ts';

export type WeightArgs = {
  /** The group of classes. */
  readonly classes: Range;
  /** True if η is added to the saved mean. */
  readonly addsToMean: boolean;
  /** Number of the round, which selects the random numbers. */
  readonly round: number;
};

/** The classes of a group whose weights a host draws. */
export function hostClasses({ first, last }: Range, hosts: number, host: number): Range {
  const share = splitRange(last - first, hosts, host);
  return { first: first + share.first, last: first + share.last };
}

const rightHandSide = ({ options: { nComponents } }: MedldaContext, system: number) =>
  system + nComponents * nComponents * 8;

/** Sums the systems of a group of classes into the buffer `systems`. Every worker must call it. */
export function sumSystems(ctx: MedldaContext, _: number, classes: Range): void {
  const { kernels, hosts, state } = ctx;
  const bytes = systemBytes(ctx.options);
  const cellsBefore = (t: number) => ((t - classes.first) * bytes) / 8;
  const vector = { type: 'f64', length: cellsBefore(classes.last) } as const;
  const terms = sumPartitions(ctx, vector, (part, at) => {
    const documents = partDocumentRange(ctx, part);
    // The kernel adds the prior with document 0, at which an empty part may begin too.
    if (documents.first === documents.last) return;
    for (let t = classes.first; t < classes.last; t++) {
      const system = at + cellsBefore(t) * 8;
      for (const { first, last } of splitIntoCalls(ctx, documents)) {
        kernels.medlda_system(
          t,
          first,
          last,
          state.plan,
          system,
          rightHandSide(ctx, system),
          state.work,
        );
      }
    }
  });
  const ends = hosts.map((_, host) => cellsBefore(hostClasses(classes, hosts.length, host).last));
  ctx.reduceScatter({
    ...vector,
    terms,
    into: ctx.buffers.systems.byteOffset,
    shards: [0, ...ends],
    sparse: true,
  });
}

/** Draws η of class t, whose system is on this host. */
export function drawWeights(
  ctx: MedldaContext,
  t: number,
  { classes, round, addsToMean }: WeightArgs,
): void {
  const { kernels, arena, buffers, options, hosts } = ctx;
  const { plan, work, random } = ctx.state;
  const { nComponents } = options;
  const { first } = hostClasses(classes, hosts.length, hostOfWorker(ctx, ctx.worker));
  const system = buffers.systems.byteOffset + (t - first) * systemBytes(options);
  assert(kernels.cholesky(nComponents, system) === 0, 'medlda: I + Σ z̄ z̄ᵀ c² / λ is positive');
  const prng = createRandomStream(ctx, round, t);
  arena.i32.set([prng.uint32(), prng.uint32()], random / 4);
  const etaSums = viewRecord(buffers.etaSums, t, nComponents);
  const sums = addsToMean ? etaSums.byteOffset : 0;
  kernels.medlda_weights(t, plan, system, rightHandSide(ctx, system), sums, work, random);
  ctx.shareArray(viewRecord(buffers.eta, t, tableWidth(nComponents)));
  if (addsToMean) ctx.shareArray(etaSums);
}
