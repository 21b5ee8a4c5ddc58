// Samples for the intervals of a forest (../interval.ts): for each leaf the label of one out-of-bag row, drawn at
// random from the rows that reach it. The labels of the leaf's training rows would understate the spread on new rows.
import { createPrng } from '../../../base/prng.ts';
import { readLabels } from '../../core/evaluate.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { storeFloats } from '../../core/row-columns.ts';
import { noSample, sampleMetadata, sampleNodes } from '../interval.ts';
import { forEachTreeSum, replaceNodes } from '../predict.ts';
import { bagBytes } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';
import { resampleBags, type Bagged } from './out-of-bag.ts';

/** Each node's index within its tree. */
function indexNodes(starts: Int32Array, count: number): Float32Array {
  const numbers = new Float32Array(count);
  for (let tree = 0; 2 * tree + 2 < starts.length; tree++) {
    const [first = 0, , last = 0] = starts.subarray(2 * tree);
    for (let node = first; node < last; node++) numbers[node] = node - first;
  }
  return numbers;
}

/** Draws the samples; returns their address. */
export async function drawSamples(
  session: Session,
  trained: TrainedModel,
  { seed, ...bagged }: Bagged & { readonly seed: number },
): Promise<number> {
  const { arena } = session.host;
  const { trees } = trained.facts as TreesMetadata;
  const view = (name: string) => {
    const { at, shape } = trained.tensors.find((tensor) => tensor.name === name)!;
    return arena.i32.subarray(at / 4, at / 4 + shape.reduce((a, b) => a * b, 1));
  };
  const [nodes, starts] = [view('nodes'), view('starts')];
  const samples = new Float32Array(nodes.length / 4).fill(noSample);
  const visits = new Uint32Array(samples.length);
  const address = storeFloats(arena, samples);
  const mark = arena.mark();
  const { data, bags } = resampleBags(arena, bagged, { trees });
  const [labels, prng] = [readLabels(arena, data), createPrng(seed, trees)];
  const bytes = bagBytes(data.rows);
  const leaves = replaceNodes(
    arena,
    { ...trained, facts: sampleMetadata(trained.facts as TreesMetadata) },
    sampleNodes(nodes, indexNodes(starts, samples.length)),
  );
  await forEachTreeSum(session, leaves, data, (row, leafIndices) => {
    leafIndices.forEach((leaf, tree) => {
      if (((arena.u8[bags + tree * bytes + (row >> 3)]! >> (row & 7)) & 1) === 1) return;
      const node = starts[2 * tree]! + leaf;
      visits[node]! += 1;
      if (prng.below(visits[node]!) === 0) samples[node] = labels[row]!;
    });
  });
  arena.release(mark);
  arena.f32.set(samples, address / 4);
  return address;
}
