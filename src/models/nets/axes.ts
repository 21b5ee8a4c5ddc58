// The axes of a network's tensors, for warm starts: columns index the first layer, and classes the last.
import type { Axes, TensorAxes } from '../core/warm-start/axes.ts';
import { toOutputShifts } from '../core/warm-start/class-rates.ts';
import { copyFloats, replaceFloats } from '../core/warm-start/open-scales.ts';
import type { TrainedModel } from '../core/model.ts';
import { evaluateNet } from './predict.ts';
import { updateScaling } from './update-scaling.ts';
import { netFromFacts, listTensorNumbers, type NetFacts } from './stored.ts';

export function netAxes(from: TrainedModel<NetFacts>): Axes<NetFacts> {
  const facts = from.facts;
  const net = netFromFacts(facts);
  const last = listTensorNumbers(net).at(-1)!;
  const tensors: Record<string, TensorAxes> = {
    means: { column: 0 },
    scales: { column: 0, initial: 1 },
    inputSquares: { column: 0 },
  };
  const isDense = net.layers[0]!.kind === 'dense' && facts.image === undefined;
  if (isDense) tensors['weights1'] = { column: 0, keepsAbsent: true };
  if (facts.task === 'autoencoder') {
    tensors[`weights${last}`] = { column: 1, keepsAbsent: true };
    tensors[`bias${last}`] = { column: 0, keepsAbsent: true };
  } else if (facts.loss === 'softmax') {
    tensors[`weights${last}`] = { ...tensors[`weights${last}`], class: 1 };
    tensors[`bias${last}`] = { class: 0, masksAbsent: true };
  }
  const fixedClasses = facts.loss !== 'softmax';
  return {
    tensors,
    centre: 'means',
    scaling: { centres: 'means', keepsZeros: facts.sparse },
    adapt: (...args) => updateScaling(...args, isDense),
    fixedColumns: !isDense,
    fixedClasses,
    sharedParameters: 'updated hidden layers',
    shiftScores(arena, trained, shifts) {
      const biases = copyFloats(arena, trained, `bias${last}`);
      const own = toOutputShifts(shifts, biases.length);
      return replaceFloats(arena, trained, { [`bias${last}`]: biases.map((x, k) => x + own[k]!) });
    },
    measureLoss: async (...args) => (await evaluateNet(...args)).loss,
  };
}
