// A preview of predictions for the terminal: the few rows most likely to be in the class of interest.
import { lastItem } from '../base/assert.ts';
import { percent } from '../models/metrics/words.ts';
import { chanceName } from '../models/metrics/wanted.ts';
import { isTotalName } from '../data/probe/below.ts';
import type { Schema } from '../engine/dataset/schema.ts';
import type { TrainedModel } from '../models/core/model.ts';
import type { ClassPredictions, Predictions } from '../models/core/predictions.ts';
import { columnsOf, predictionLines, type RowNames } from './predictions.ts';

export type Glance = {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** The class whose probability sorts the rows. If absent, the rows are the first ones of the file. */
  readonly by?: string;
};

/** Predictions formatted for display. */
type Shown = {
  readonly rows: number;
  readonly columns: readonly string[];
  readonly cells: (row: number) => readonly (string | number)[];
  readonly by?: string;
  readonly chance?: (row: number) => number;
};

function classesShown(found: ClassPredictions, label: string): Shown {
  const { classes, best, probabilities, wanted = -1 } = found;
  const said = (row: number) => classes[best[row]!] ?? '';
  if (probabilities === undefined) {
    return { rows: best.length, columns: [label], cells: (row) => [said(row)] };
  }
  const by = classes[wanted];
  const chance = (row: number) =>
    probabilities[row * classes.length + (by === undefined ? best[row]! : wanted)]!;
  return {
    rows: best.length,
    columns: [label, chanceName(by)],
    cells: (row) => [said(row), percent(chance(row))],
    ...(by !== undefined && { by, chance }),
  };
}

function shownOf(found: Predictions, most: number, label: string): Shown {
  if (found.kind === 'classes') return classesShown(found, label);
  if (found.kind === 'targets') return columnsOf(found, false);
  if (found.kind === 'numbers') {
    const { columns, ...table } = columnsOf(found, false);
    return { ...table, columns: [label, ...columns.slice(1)] };
  }
  const lines: string[] = [];
  for (const line of predictionLines(found, { as: 'lines', probabilities: false, raw: false })) {
    if (lines.push(line) === most) break;
  }
  return { rows: lines.length, columns: [label], cells: (row) => [lines[row]!] };
}

const textOf = (cell: string | number) =>
  typeof cell === 'number' ? String(Number(cell.toPrecision(6))) : cell;

/** Receives predictions in batches, and keeps the top `most` rows. */
export function openGlance(most: number, { facts }: Pick<TrainedModel, 'facts'>) {
  const label = (facts['schema'] as Schema | undefined)?.label?.name || 'prediction';
  let kept: { readonly chance: number; readonly cells: readonly string[] }[] = [];
  let head: Omit<Glance, 'rows'> = { columns: [] };
  return {
    /** `first`: index of the first row of this batch. */
    add(found: Predictions, names: RowNames | undefined, first: number): void {
      const { rows, columns, cells, by, chance = () => 0 } = shownOf(found, most, label);
      head = { columns: [...(names?.columns ?? ['row']), ...columns], ...(by && { by }) };
      for (let row = 0; row < rows; row++) {
        const own = chance(row);
        if (kept.length === most && own <= lastItem(kept).chance) continue;
        const named = names?.of(row) ?? [String(first + row + 1)];
        // Skips a totals line below the table: it gets a prediction, but is not a real row.
        if (named.some(isTotalName)) continue;
        kept.push({ chance: own, cells: [...named, ...cells(row).map(textOf)] });
        kept = kept.sort((a, b) => b.chance - a.chance).slice(0, most);
      }
    },
    end: (): Glance => ({ ...head, rows: kept.map(({ cells }) => cells) }),
  };
}
