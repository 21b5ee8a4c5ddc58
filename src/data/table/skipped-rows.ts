// Keeps the rows that training skips out of a table's schema. The first examination finds the label and the features. If
// some rows lack them, or weigh 0, the table is examined again without these rows (../parse/skip-rules.ts).
import type { CellFormat } from '../../engine/dataset/schema.ts';
import { isForTraining, type SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { isMissing } from '../missing.ts';
import type { CellSkipRule, Probes, SkipRule } from '../probe/shapes.ts';
import { listCodeSpellings } from './codes.ts';
import type { TableSchemaPlan } from './infer-schema.ts';
import { countPresent } from './numbers.ts';
import { profileTable, asCsvShape } from './profile.ts';
import { MAX_STRAYS } from '../cells/unreadable.ts';

export const addSkipRules = (
  probes: Probes,
  rules: readonly SkipRule[],
  rowIndices: readonly number[] = [],
) =>
  probes.map((probe) => {
    const shape = asCsvShape(probe);
    const skipRules = [...(shape.skipRules ?? []), ...rules];
    return { ...probe, shape: { ...shape, skipRules, rowIndices } };
  }) as unknown as Probes;

function listSkipRules(
  { mapping: { label, features, codes }, columns = [] }: TableSchemaPlan,
  { table, zeroWeights }: SamplesOptions,
): SkipRule[] {
  /** `form.missing`: words for a missing number, such as "unknown". */
  const toRules = (reason: CellSkipRule['reason'], field: number, form?: CellFormat) => {
    const [column, words] = [columns[field]!, form?.missing ?? []];
    const hasGaps = column.missing + words.length > 0 && countPresent(column) > 0;
    return hasGaps
      ? [{ reason, field, codes: [...codes.flatMap(listCodeSpellings), ...words] }]
      : [];
  };
  const featureRules = features.flatMap(({ feature, field, needed = false }) => {
    // In a column that is declared categorical, NA may be a category.
    const hasNaCategory = 'categories' in feature && feature.categories?.some(isMissing) === true;
    if (feature.kind === 'words' || feature.part !== undefined || hasNaCategory) return [];
    const form = 'form' in feature ? feature.form : undefined;
    if (needed) return toRules('missingLabel', field, form);
    return table?.missing === 'drop' ? toRules('missingValue', field, form) : [];
  });
  return [
    ...(label === undefined || label.everyText
      ? []
      : toRules('missingLabel', label.at, label.form).map((rule) => ({
          ...rule,
          ...(label.keepsNa && { keepsNa: true }),
        }))),
    ...featureRules.filter(({ reason }) => reason === 'missingLabel'),
    ...featureRules.filter(({ reason }) => reason === 'missingValue'),
    ...(zeroWeights ? [{ reason: 'zeroWeight', flags: zeroWeights } as const] : []),
  ];
}

/** The profile of all rows, if `probes` skip some. A model must also read these when it predicts its training file. */
export function profileAllRows(
  session: Session,
  probes: Probes,
  { mapping, columns, allColumns }: TableSchemaPlan,
) {
  const { fields, skipRules } = asCsvShape(probes[0]);
  // Other profiles of a typed table count an infinite number as missing.
  const mayHideInfinity =
    probes.some(({ typed }) => typed) &&
    mapping.features.some(
      ({ field }) => allColumns?.[field]!.missing !== columns?.[field]!.missing,
    );
  if ((allColumns && !mayHideInfinity) || skipRules === undefined) return allColumns;
  const all = probes.map((probe) => {
    const { skipRules: _rules, rowIndices: _indices, ...shape } = asCsvShape(probe);
    return { ...probe, shape };
  }) as unknown as Probes;
  const options = { asTexts: [], distinctMax: MAX_STRAYS + 1, codes: mapping.codes, unlimited: [] };
  return profileTable(session, all, { ...options, finite: new Uint8Array(fields).fill(1) });
}

/** The plan that `examine` makes of the rows that are used, and the files as that plan reads them. */
export async function planUsedRows(
  probes: Probes,
  options: SamplesOptions,
  examine: (probes: Probes) => Promise<TableSchemaPlan>,
) {
  const all = { probes, plan: await examine(probes) };
  const isSkipping = isForTraining(options) && options.examinesSkippedRows !== true;
  const rules = isSkipping ? listSkipRules(all.plan, options) : [];
  if (rules.length === 0) return all;
  const indices = all.plan.schema.leftOut.filter(({ why }) => why === 'index').map(({ at }) => at);
  const skipping = addSkipRules(probes, rules, indices);
  const plan = await examine(skipping);
  // A guessed label must not change, since it has decided which rows are used.
  if (plan.mapping.label?.at !== all.plan.mapping.label?.at) return all;
  const isWhole = asCsvShape(probes[0]).skipRules === undefined;
  return { probes: skipping, plan: { ...plan, ...(isWhole && { allColumns: all.plan.columns }) } };
}
