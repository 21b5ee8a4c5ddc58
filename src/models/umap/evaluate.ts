// Measures how well a map keeps neighbours: the share of a row's nearest training rows that are also its nearest on the map.
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { allocateDenseRows } from '../explain/sample.ts';
import { findNeighbourLists, type NeighbourLists } from '../neighbours/graph.ts';
import type { UmapFacts } from './one-row.ts';
import { placeRows } from './place.ts';

type Trained = TrainedModel<UmapFacts>;

/** The nearest training rows of places on the map. */
function searchMap(session: Session, trained: Trained, places: Float32Array) {
  const [{ host }, { rows, nComponents: columns, nNeighbors: k }] = [session, trained.facts];
  const shape = { kind: 'samples', columns, classes: [], base: 0, columnNames: [] } as const;
  const data = allocateDenseRows(host, shape, places.length / columns);
  const [bytes, to] = [4 * columns, data.blocks[0]!.x];
  host.kernels.rows_repack(data.rows, bytes, bytes, 4 * data.stride, places.byteOffset, to);
  const fill = (name: string, value: number) => {
    const at = storeFloats(host.arena, new Float32Array(columns).fill(value));
    return { name, shape: [columns], at };
  };
  const points = { ...findTensor(trained, 'embedding')!, name: 'points' };
  const tensors = [points, fill('centres', 0), fill('scales', 1)];
  const facts = { classes: [], features: columns, rows };
  return findNeighbourLists(session, { facts, tensors }, { data, k });
}

async function sumRecalls(session: Session, trained: Trained, data: Samples): Promise<number> {
  const { lists, places } = await placeRows(session, trained, data);
  const onMap = await searchMap(session, trained, places);
  const read = ({ indices, k }: NeighbourLists, row: number) =>
    session.host.arena.i32.subarray(indices / 4 + row * k, indices / 4 + (row + 1) * k);
  let kept = 0;
  const steps = forEachInSteps(lists.rows, cellCost * lists.k, (row) => {
    const near = new Set(read(onMap, row));
    for (const point of read(lists, row)) kept += Number(near.has(point));
  });
  await runCooperatively(steps, session.signal);
  return kept / lists.k;
}

export async function evaluateMap(session: Session, trained: Trained, data: Samples) {
  const [sum = 0] = await sumOverParts(session, data, async (part) => [
    await sumRecalls(session, trained, part),
  ]);
  return { neighbourRecall: sum / data.rows };
}
