// Human-readable cluster summaries: row counts, and centres in the units of the input file.
import type { Cluster } from '../core/predict/listings.ts';
import { listFields, formatValue, type Field } from '../explain/fields.ts';
import type { SampleFacts } from '../core/model/facts.ts';

const formatPercent = (fraction: number) => `${Math.round(100 * fraction)}%`;
const maxWordsShown = 3;

function formatField({ feature, columns }: Field, centre: ArrayLike<number>): string {
  const values = columns.map((column) => centre[column] ?? 0);
  const order = [...values.keys()].sort((a, b) => values[b]! - values[a]!);
  if (feature?.kind === 'category') {
    const top = order[0]!;
    return `${feature.categories[top] ?? 'missing'} ${formatPercent(values[top]!)}`;
  }
  if (feature?.kind === 'words') {
    const words = order.slice(0, maxWordsShown).filter((i) => values[i]! > 0);
    return words.map((i) => feature.words[i]).join(' ');
  }
  const [x = 0] = values;
  if (feature?.kind === 'truth')
    return x > 0.5 ? `yes ${formatPercent(x)}` : `no ${formatPercent(1 - x)}`;
  return formatValue(feature, Number(x.toPrecision(feature?.kind === 'date' ? 9 : 3)));
}

/** The mean of all centres, weighted by their numbers of rows. */
function computeOverallMean(
  centres: readonly Float32Array[],
  sizes: ArrayLike<number> | undefined,
) {
  const weights = centres.map((_, k) => sizes?.[k] ?? 1);
  const totalWeight = weights.reduce((sum, x) => sum + x, 0) || 1;
  const mean = new Float64Array(centres[0]?.length ?? 0);
  centres.forEach((centre, k) => {
    for (let j = 0; j < mean.length; j++) mean[j]! += (weights[k]! * centre[j]!) / totalWeight;
  });
  return mean;
}

/** For each column: the sum of the centres' squared distances from the mean, and the largest distance. */
function measureSpread(centres: readonly Float32Array[], mean: Float64Array) {
  const [squares, largest] = [new Float64Array(mean.length), new Float64Array(mean.length)];
  centres.forEach((centre) => {
    for (let j = 0; j < mean.length; j++) {
      const distance = Math.abs(centre[j]! - mean[j]!);
      squares[j]! += distance * distance;
      largest[j] = Math.max(largest[j]!, distance);
    }
  });
  return { squares, largest };
}

/** Keeps the `maxFieldsShown` fields with the highest score, in their original order. */
function selectTopFields(
  fields: readonly Field[],
  score: (field: Field) => number,
): readonly Field[] {
  if (fields.length <= maxFieldsShown) return fields;
  const scores = new Float64Array(fields.map(score));
  const best = scores.toSorted().subarray(-maxFieldsShown);
  const cutoff = best[0]!;
  let ties = best.lastIndexOf(cutoff) + 1;
  return fields.filter((_, i) => scores[i]! > cutoff || (scores[i] === cutoff && ties-- > 0));
}

/** Maximum number of columns shown per centre. The columns in which clusters differ most are kept. */
const maxFieldsShown = 100;

/** `sizes`: number of rows of each cluster, or their weight; `maxClusters`: number of clusters to describe. */
export function describeClusters(
  facts: SampleFacts,
  flatCentres: Float32Array,
  {
    sizes,
    areRows,
    maxClusters,
  }: {
    readonly sizes: ArrayLike<number> | undefined;
    readonly areRows: boolean;
    readonly maxClusters: number;
  },
): readonly Cluster[] {
  const { features, seen } = facts;
  const centres = Array.from({ length: flatCentres.length / features }, (_, k) =>
    flatCentres.subarray(k * features, (k + 1) * features),
  );
  const mean = computeOverallMean(centres, sizes);
  const { squares, largest } = measureSpread(centres, mean);
  const standardize = (column: number, distance: number) => {
    const deviation = seen?.deviations[column] ?? Math.sqrt(squares[column]! / centres.length);
    return deviation > 0 ? distance / deviation : 0;
  };
  /** The largest distance of a field's columns from the mean, in standard deviations. */
  const computeZScore = ({ columns }: Field, centre: Float32Array) =>
    columns
      .map((column) => standardize(column, centre[column]! - mean[column]!))
      .reduce((max, x) => (Math.abs(x) > Math.abs(max) ? x : max), 0);
  const maxAbsZScore = ({ columns }: Field) =>
    columns.reduce((max, column) => Math.max(max, standardize(column, largest[column]!)), 0);
  const fields = selectTopFields(listFields(facts, false), maxAbsZScore);
  return centres.slice(0, maxClusters).map((centre, cluster) => ({
    cluster,
    ...(sizes && areRows && { rows: sizes[cluster]! }),
    center: fields.map((field) => ({
      name: field.name,
      value: formatField(field, centre),
      overall: formatField(field, mean),
      zScore: Number(computeZScore(field, centre).toPrecision(3)),
    })),
  }));
}
