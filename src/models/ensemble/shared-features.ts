// Which features of different members are one feature of their ensemble.
import { sumBy, upTo } from '../../base/lists.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import { countOutputColumns } from './outputs.ts';
import type { StoredMember } from './stored.ts';

/** Trees take the month and the hour as numbers, and other models as categories. */
export const hasCategories = (feature: FeatureColumn): boolean =>
  'categories' in feature || feature.part?.of === 'month' || feature.part?.of === 'hour';

/** Equal for features that read a cell in the same way. The members of a named table may number its columns differently. */
export function identifyFeature(feature: FeatureColumn): string {
  const kind = hasCategories(feature) ? 'category' : feature.kind;
  return `${kind} ${feature.name || feature.at}`;
}

/** The columns of a stacked member that hold its inputs. */
export function listInputColumns(
  { inputs = [], inputColumns, facts: { features } }: StoredMember,
  classCount: number,
): readonly number[] {
  if (inputColumns !== undefined) return inputColumns;
  // The codes of a transformer are all the columns of the next step.
  const width = sumBy(inputs, ({ output }) =>
    output === 'codes' ? features : countOutputColumns(output, classCount),
  );
  return upTo(width).map((j) => features - width + j);
}
