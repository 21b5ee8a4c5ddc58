// The weights of a multilayer perceptron in the units of the data: the scaling of the features is folded into the first
// layer, and that of a regression's target into the last.
import { upTo } from '../../base/lists.ts';
import { addOffsets, listOffsets } from '../../data/offsets/saved.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { Tensors } from '../store/tensors.ts';
import type { NetFacts } from './stored.ts';

/** For each layer, inputs × units and the bias of each unit. The network must have only fully connected layers. */
export function readDenseLayers(facts: NetFacts, { floats }: Tensors) {
  const { features, hiddenLayerSizes, task, mean, deviation } = facts;
  const intercepts = upTo(hiddenLayerSizes.length + 1).map((l) =>
    Array.from(floats(`bias${l + 1}`)),
  );
  const coefs = intercepts.map(({ length: units }, l) => {
    const weights = floats(`weights${l + 1}`);
    return upTo(weights.length / units).map((j) =>
      Array.from(weights.subarray(j * units, (j + 1) * units)),
    );
  });
  const [means, scales] = [
    addOffsets(floats('means'), features, listOffsets(facts)),
    floats('scales'),
  ];
  coefs[0]!.forEach((row, j) =>
    row.forEach((weight, unit) => {
      row[unit] = weight * scales[j]!;
      intercepts[0]![unit]! -= row[unit] * means[j]!;
    }),
  );
  if (task === 'regression') {
    for (const row of coefs.at(-1)!) row[0]! *= deviation;
    const bias = intercepts.at(-1)!;
    bias[0] = getLabelOffset(facts) + mean + deviation * bias[0]!;
  }
  return { coefs, intercepts };
}
