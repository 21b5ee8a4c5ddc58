// Writes the base margins and the exposure of a model as ONNX, for table-models.ts.
import type { SharedFacts } from '../../core/model/facts.ts';
import { uniqueName, type Columns } from './columns.ts';
import { describeTensor } from './file.ts';
import type { Graph } from './graph.ts';
import { listedExposure } from '../../../engine/dataset/dataset.ts';

const gatherColumns = ({ node, sizes }: Graph, rows: string, columns: readonly number[]) =>
  node('Gather', [rows, sizes(columns)], { attributes: { axis: 1 } });

/** The inputs, with one more for margins that are no columns, and a function that adds them to `count` raw scores. */
export function createMargins(graph: Graph, { baseMargin }: SharedFacts, columns: Columns) {
  const { names, inputs, rows } = columns;
  if (baseMargin === undefined) return { names, inputs, addMargins: (scores: string) => scores };
  const { column, width = 1 } = baseMargin;
  const isInput = column === undefined;
  const margins = isInput
    ? uniqueName('base_margin', names)
    : gatherColumns(graph, rows, [column].flat());
  const addMargins = (scores: string, count: number) => {
    const { node, constant } = graph;
    // A single margin belongs to the second of two scores.
    const each = count > width ? node('Mul', [margins, constant([0, 1])]) : margins;
    return node(baseMargin.isNegated ? 'Sub' : 'Add', [scores, each]);
  };
  return isInput
    ? {
        names: [...names, margins],
        inputs: [...inputs, describeTensor(margins, width)],
        addMargins,
      }
    : { names, inputs, addMargins };
}

/** Multiplies a `rate` by the exposure, if the model has a column for it. A row without one keeps its rate, and a negative one gives NaN. */
export function applyExposure(
  graph: Graph,
  { exposure }: SharedFacts,
  { rows, rate }: { readonly rows: string; readonly rate: string },
): string {
  if (exposure === undefined || exposure === listedExposure) return rate;
  const { node, constant } = graph;
  const given = gatherColumns(graph, rows, [exposure]);
  const valid = node('Where', [node('Greater', [constant([0]), given]), constant([NaN]), given]);
  const factor = node('Where', [node('IsNaN', [given]), constant([1]), valid]);
  return node('Mul', [rate, factor]);
}
