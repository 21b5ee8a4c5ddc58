// Turns a map and the columns of its rows into the data of its page.
import { roundToDigits } from '../../base/decimal.ts';
import { limits } from '../../base/limits.ts';
import { countOccurrences } from '../../base/lists.ts';
import type { LoadedVectors, RowColumn } from '../../data/load-vectors.ts';
import type { ClusteredMap } from '../../models/cluster-map/clusters.ts';
import { paletteSize } from './page/colors.ts';
import type { CategoryColoring, Coloring, MapData, ScaleColoring } from './page/types.ts';

type Value = RowColumn['values'][number];

/** This share of the values lies beyond each end of a scale, so that outliers do not take most of its colours. */
const outlierShare = 0.01;

export const formatValue = (value: Value): string =>
  typeof value === 'object' ? (value?.toISOString() ?? '') : String(value);

/** The start of a text, on one line. It ends after a whole character. */
export function shortenText(text: string, length: number = limits.mapTextCharactersMax): string {
  const line = text.replace(/\s+/g, ' ').trim();
  return line.length <= length ? line : `${line.slice(0, length - 1).replace(/\p{Cs}$/u, '')}…`;
}

function colorByCategory({ name, values }: RowColumn): CategoryColoring {
  const labels = values.map((value) => shortenText(formatValue(value)));
  const counts = countOccurrences(labels);
  counts.delete('');
  const sorted = [...counts].sort(([, a], [, b]) => b - a);
  // Numbered classes are easier to find in their order.
  if (sorted.length <= paletteSize && sorted.every(([label]) => Number.isFinite(Number(label))))
    sorted.sort(([a], [b]) => Number(a) - Number(b));
  const indices = new Map(sorted.map(([label], code) => [label, code]));
  const codes = labels.map((label) => indices.get(label) ?? -1);
  const categories = sorted.map(([label, rows]) => ({ label, rows }));
  return { kind: 'categories', name, categories, codes, noneLabel: 'missing' };
}

function colorByScale({ name, values: given }: RowColumn): ScaleColoring {
  const values = given.map((value) =>
    value !== null && Number.isFinite(Number(value)) ? Number(value) : null,
  );
  const sorted = Float64Array.from(values.filter((value) => value !== null)).sort();
  const cut = Math.floor(outlierShare * sorted.length);
  const skipped = sorted[cut] === sorted.at(-1 - cut) ? 0 : cut;
  const [from = 0, to = 0] = [sorted[skipped], sorted.at(-1 - skipped)];
  const isDate = given.some((value) => value !== null && typeof value === 'object');
  return { kind: 'scale', name, values, from, to, isDate };
}

/** Numbers and dates get a scale. Integers are categories if each can have a colour of its own. */
function colorByColumn(column: RowColumn): Coloring {
  const present = column.values.filter((value) => value !== null);
  const hasScale =
    !column.isCategorical &&
    present.every((value) => typeof value !== 'string' && typeof value !== 'boolean') &&
    (new Set(present).size > paletteSize ||
      present.some((value) => typeof value === 'object' || !Number.isInteger(Number(value))));
  return hasScale ? colorByScale(column) : colorByCategory(column);
}

/** Centres the positions, and scales their longer side to 1. On a screen, y grows downwards. */
function fitPositions(positions: Float32Array): Pick<MapData, 'x' | 'y'> {
  const [x, y] = [0, 1].map((axis) => {
    const values = positions.filter((_, at) => at % 2 === axis);
    const [least, most] = [Math.min, Math.max].map((pick) => values.reduce((a, b) => pick(a, b)));
    return { values, middle: (least! + most!) / 2, size: most! - least! };
  });
  const size = Math.max(x!.size, y!.size) || 1;
  const fit = ({ values, middle }: NonNullable<typeof x>, sign: number) =>
    Array.from(values, (value) => roundToDigits((sign * (value - middle)) / size, 6));
  return { x: fit(x!, 1), y: fit(y!, -1) };
}

/** The characters of each row's text that the page has. Many rows share `limits.mapPageCharactersMax`. */
export const countTextCharacters = (rows: number) =>
  Math.min(limits.mapTextCharactersMax, Math.ceil(limits.mapPageCharactersMax / rows));

/** `opensWithColumn`: the page begins with the colours of the first column, not with those of the clusters. */
export function createPageData(
  { positions, labels, clusters }: ClusteredMap,
  { id, text, colors }: Omit<LoadedVectors, 'samples'>,
  opensWithColumn: boolean,
): MapData {
  const length = countTextCharacters(labels.length);
  const listTexts = (column: RowColumn | undefined) =>
    column?.values.map((value) => shortenText(formatValue(value), length));
  const byCluster = {
    kind: 'categories',
    name: 'cluster',
    categories: clusters.map((cluster, index) => ({ label: String(index), ...cluster })),
    codes: Array.from(labels),
    noneLabel: 'none',
  } as const;
  return {
    ...fitPositions(positions),
    ids: listTexts(id),
    texts: listTexts(text),
    colorings: [byCluster, ...colors.map(colorByColumn)],
    initial: opensWithColumn && colors.length > 0 ? 1 : 0,
  };
}
