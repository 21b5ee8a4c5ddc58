// Writes the output of a regression model as ONNX.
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
