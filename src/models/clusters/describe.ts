// Describes clusters for people: their numbers of rows, and their centres in the units of the file.
import type { Cluster } from '../core/listings.ts';
import { fieldsOf, valueText, type ColumnFacts, type Field } from '../explain/fields.ts';

const percent = (share: number) => `${Math.round(100 * share)} %`;
const wordsShown = 3;

function textAt({ feature, columns }: Field, centre: ArrayLike<number>): string {
  const own = columns.map((column) => centre[column] ?? 0);
  const order = [...own.keys()].sort((a, b) => own[b]! - own[a]!);
  if (feature?.kind === 'category') {
    const top = order[0]!;
    return `${feature.categories[top] ?? 'missing'} ${percent(own[top]!)}`;
  }
  if (feature?.kind === 'words') {
    const words = order.slice(0, wordsShown).filter((i) => own[i]! > 0);
    return words.map((i) => feature.words[i]).join(' ');
  }
  const [x = 0] = own;
  if (feature?.kind === 'truth') return x > 0.5 ? `yes ${percent(x)}` : `no ${percent(1 - x)}`;
  return valueText(feature, Number(x.toPrecision(feature?.kind === 'date' ? 9 : 3)));
}

/** The mean of all centres, weighted by their numbers of rows. */
function meanOf(centres: readonly Float32Array[], sizes: ArrayLike<number> | undefined) {
  const weights = centres.map((_, k) => sizes?.[k] ?? 1);
  const all = weights.reduce((sum, x) => sum + x, 0) || 1;
  return Float64Array.from(centres[0] ?? [], (_, column) =>
    centres.reduce((sum, centre, k) => sum + (weights[k]! * centre[column]!) / all, 0),
  );
}

/** Keeps the `columnsMax` fields with the highest score, in their original order. `of` computes a field's score. */
function mostOf(fields: readonly Field[], of: (field: Field) => number): readonly Field[] {
  if (fields.length <= columnsMax) return fields;
  const sizes = new Map(fields.map((field) => [field, of(field)]));
  const best = [...fields].sort((a, b) => sizes.get(b)! - sizes.get(a)!).slice(0, columnsMax);
  const kept = new Set(best);
  return fields.filter((field) => kept.has(field));
}

/** Maximum number of columns shown per centre. The columns in which clusters differ most are kept. */
const columnsMax = 100;

/** `sizes`: number of rows of each cluster, or their weight; `most`: number of clusters to describe. */
export function describeClusters(
  facts: ColumnFacts,
  all: Float32Array,
  {
    sizes,
    areRows,
    most,
  }: {
    readonly sizes: ArrayLike<number> | undefined;
    readonly areRows: boolean;
    readonly most: number;
  },
): readonly Cluster[] {
  const { features, seen } = facts;
  const centres = Array.from({ length: all.length / features }, (_, k) =>
    all.subarray(k * features, (k + 1) * features),
  );
  const mean = meanOf(centres, sizes);
  const deviationOf = (column: number) =>
    seen?.deviations[column] ??
    Math.sqrt(
      centres.reduce((sum, own) => sum + (own[column]! - mean[column]!) ** 2, 0) / centres.length,
    );
  /** The largest distance of a field's columns from the mean, in standard deviations. */
  const apartAt = ({ columns }: Field, centre: Float32Array) =>
    columns
      .map((column) => {
        const deviation = deviationOf(column);
        return deviation > 0 ? (centre[column]! - mean[column]!) / deviation : 0;
      })
      .reduce((far, x) => (Math.abs(x) > Math.abs(far) ? x : far), 0);
  const farthest = (field: Field) =>
    centres.reduce((far, centre) => Math.max(far, Math.abs(apartAt(field, centre))), 0);
  const fields = mostOf(fieldsOf(facts, false), farthest);
  return centres.slice(0, most).map((centre, cluster) => ({
    cluster,
    ...(sizes && areRows && { rows: sizes[cluster]! }),
    centre: fields.map((field) => ({
      name: field.name,
      value: textAt(field, centre),
      overall: textAt(field, mean),
      apart: Number(apartAt(field, centre).toPrecision(3)),
    })),
  }));
}
