// A preview of predictions for the terminal: the few rows most likely to be in the class of interest.
import { lastItem } from '../../base/assert.ts';
import { formatShare } from '../../models/metrics/format.ts';
import { isTotalName } from '../../data/tidy/total-names.ts';
import type { TrainedModel } from '../../models/core/model.ts';
import type { ClassPredictions, Predictions } from '../../models/core/predict/predictions.ts';
import { countPredictions, listColumns, readCell, type OutputRows } from './prediction-columns.ts';
import { formatPredictions, type RowNames } from './predictions.ts';

export type Preview = {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** The class whose probability sorts the rows. If absent, the rows are the first ones of the file. */
  readonly by?: string;
};

/** Predictions formatted for display. */
type PreviewSource = {
  readonly rows: number;
  readonly columns: readonly string[];
  readonly cells: (row: number) => readonly (string | number)[];
  readonly by?: string;
  readonly probability?: (row: number) => number;
};

function previewClasses(predictions: ClassPredictions, label: string): PreviewSource {
  const { classes, best, probabilities, positiveIndex = -1 } = predictions;
  const predicted = (row: number) => classes[best[row]!] ?? '';
  if (probabilities === undefined) {
    return { rows: best.length, columns: [label], cells: (row) => [predicted(row)] };
  }
  const by = classes[positiveIndex];
  const probability = (row: number) =>
    probabilities[row * classes.length + (by === undefined ? best[row]! : positiveIndex)]!;
  return {
    rows: best.length,
    columns: [label, by === undefined ? 'probability' : `probability of ${by}`],
    cells: (row) => [predicted(row), formatShare(probability(row))],
    ...(by !== undefined && { by, probability }),
  };
}

function createPreviewSource(
  predictions: Predictions,
  maxRows: number,
  label: string,
): PreviewSource {
  if (predictions.kind === 'classes') return previewClasses(predictions, label);
  if (predictions.kind === 'targets' || predictions.kind === 'numbers') {
    const columns = listColumns(predictions, false);
    return {
      rows: countPredictions(predictions),
      columns: columns.map(({ name }, i) =>
        i === 0 && predictions.kind === 'numbers' ? label : name,
      ),
      cells: (row) => columns.map((column) => readCell(column, row)),
    };
  }
  const lines: string[] = [];
  for (const line of formatPredictions(predictions, {
    as: 'lines',
    probabilities: false,
    raw: false,
  })) {
    if (lines.push(line) === maxRows) break;
  }
  return { rows: lines.length, columns: [label], cells: (row) => [lines[row]!] };
}

const formatCell = (cell: string | number) =>
  typeof cell === 'number' ? String(Number(cell.toPrecision(6))) : cell;

/** Receives predictions in batches, and keeps the top `maxRows` rows. */
export function createPreviewCollector(maxRows: number, { facts }: Pick<TrainedModel, 'facts'>) {
  const label = facts.schema?.label?.name || 'prediction';
  let top: { readonly probability: number; readonly cells: readonly string[] }[] = [];
  let header: Omit<Preview, 'rows'> = { columns: [] };
  return {
    /** `first`: index of the first row of this batch. `blanks`: see `OutputRows`. */
    add(
      predictions: Predictions,
      names: RowNames | undefined,
      { first, blanks }: Omit<OutputRows, 'last'>,
    ): void {
      const {
        rows,
        columns,
        cells,
        by,
        probability = () => 0,
      } = createPreviewSource(predictions, maxRows, label);
      header = { columns: [...(names?.columns ?? ['row']), ...columns], ...(by && { by }) };
      for (let row = 0; row < rows; row++) {
        if (blanks?.[row] === 1) continue;
        const rowProbability = probability(row);
        if (top.length === maxRows && rowProbability <= lastItem(top).probability) continue;
        const named = names?.readCells(row) ?? [String(first + row + 1)];
        // Skips a totals line below the table: it gets a prediction, but is not a real row.
        if (named.some(isTotalName)) continue;
        top.push({ probability: rowProbability, cells: [...named, ...cells(row).map(formatCell)] });
        top = top.sort((a, b) => b.probability - a.probability).slice(0, maxRows);
      }
    },
    end: (): Preview => ({ ...header, rows: top.map(({ cells }) => cells) }),
  };
}
