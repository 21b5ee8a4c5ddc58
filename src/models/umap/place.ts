// Places new rows in an embedding, by their neighbours among the training rows. assembly/models/umap-place.ts has the rule.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { padWeights, umap_weigh } from '../../engine/memory/bindings/models/umap-graph.ts';
import { PLACE_STEPS, umap_place } from '../../engine/memory/bindings/models/umap-place.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { f32 } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import { runLocal } from '../core/train/run.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { findNeighbourLists, type NeighbourLists } from '../neighbours/graph.ts';
import type { UmapFacts } from './one-row.ts';

type PlaceOptions = NeighbourLists &
  Readonly<Record<'dimensions' | 'a' | 'b' | 'connectivity' | 'embedding', number>>;

const chunkRows = 64;

const solver = new Solver({
  name: 'umap-place',
  shape: ({ options }: SolverSetup<PlaceOptions>) => options,
  buffers: ({ rows, dimensions }) => ({ places: f32(rows * dimensions) }),
  workBytes: ({ k, dimensions }) => 4 * chunkRows * padWeights(k) + 8 * dimensions,
});

export const umapPlace = solver.localProgram((ctx, { first, last }) => {
  const { kernels, shape } = ctx;
  const { k, dimensions } = shape;
  const weights = ctx.work.byteOffset;
  const common = {
    ...shape,
    weights,
    stride: k,
    target: Math.log2(k),
    sums: weights + 4 * chunkRows * padWeights(k),
  };
  for (let row = first; row < last; row += chunkRows) {
    const operands = {
      ...common,
      count: Math.min(chunkRows, last - row),
      distances: shape.distances + 4 * row * k,
      indices: shape.indices + 4 * row * k,
      out: ctx.buffers.places.byteOffset + 4 * row * dimensions,
    };
    umap_weigh(kernels, operands);
    umap_place(kernels, operands);
    ctx.poll();
  }
});

/** The neighbours and places of this host's rows. */
export async function placeRows(session: Session, trained: TrainedModel<UmapFacts>, data: Samples) {
  const { nNeighbors: k, nComponents: dimensions, a, b, connectivity } = trained.facts;
  const lists = await findNeighbourLists(session, trained, { data, k });
  const embedding = findTensor(trained, 'embedding')!.at;
  const { buffers } = await runLocal(session, umapPlace, {
    data,
    partitions: session.host.threads,
    stepNs: 30 * PLACE_STEPS * k * lists.rows,
    options: { ...lists, dimensions, a, b, connectivity, embedding },
  });
  return { lists, places: buffers.places };
}
