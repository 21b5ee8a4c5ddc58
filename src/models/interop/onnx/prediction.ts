// Writes a model's prediction as ONNX: a number, or a class.
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import { describeTensor } from './file.ts';
import { types, type Graph } from './graph.ts';
import type { SharedFacts } from '../../core/model/facts.ts';

/** The description of the output `name`. With a label offset it is a double, because a float would lose its digits. */
export const describePrediction = (facts: SharedFacts, name: string): Uint8Array =>
  describeTensor(name, 1, getLabelOffset(facts) === 0 ? 'single' : 'double');

/** Adds the label offset to the model's output `from`, and names the result `to`. */
export function writePrediction(
  { node, double }: Graph,
  facts: SharedFacts,
  { from, to }: { readonly from: string; readonly to: string },
): void {
  const offset = getLabelOffset(facts);
  if (offset === 0) node('Identity', [from], { to });
  else
    node('Add', [node('Cast', [from], { attributes: { to: types.double } }), double(offset)], {
      to,
    });
}

/** Writes the predicted class: the argmax of the scores, or by the operating point's threshold if there is one. */
export function writeLabel(
  { node, constant, sizes }: Graph,
  { classes = [], operatingPoint: point }: SharedFacts,
  {
    to,
    scores,
    probabilities,
  }: { readonly to: string; readonly scores: string; readonly probabilities?: string | undefined },
): void {
  let [number, names] = ['', classes];
  if (point === undefined || probabilities === undefined) {
    number = node('ArgMax', [scores], { attributes: { axis: 1, keepdims: 0 } });
  } else {
    const positiveClass = classes.indexOf(point.label);
    const probability = node('Gather', [probabilities, sizes([positiveClass])], {
      attributes: { axis: 1 },
    });
    const isPositive = node('GreaterOrEqual', [probability, constant([point.threshold])]);
    const chosen = node('Cast', [isPositive], { attributes: { to: 7 } });
    number = node('Reshape', [chosen, sizes([-1])]);
    names = [classes[1 - positiveClass]!, point.label];
  }
  const attributes = { keys_int64s: names.map((_, k) => k), values_strings: names };
  node('LabelEncoder', [number], { to, attributes });
}
