// Tables of plain numbers: recognises them by their first lines, and builds their schema without examining all cells.
import { findUserAndItem } from '../probe/roles.ts';
import { upTo } from '../../base/lists.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { requireStorage } from '../load/text-samples.ts';
import { positionedError } from '../parse/codes.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { findColumn, findColumns, listNamedColumns } from './find-columns.ts';
import { SCHEMA_COLUMNS } from './load.ts';
import { matchSchema } from './match.ts';
import { isMeasureName, isCoordinateName, isPlainName, isRowIdName, isYearName } from './names.ts';
import { asCsvShape } from './profile.ts';
import { toColumnRef, type FeatureColumn, type Schema } from '../../engine/dataset/schema.ts';
import type { TableSchemaPlan } from './infer-schema.ts';
import { findTargetFields } from './targets.ts';
import type { Preprocessing } from '../preprocessing.ts';
import { markVectors } from './vectors.ts';
import { findTemplate } from './template.ts';
import { findSourceLine } from '../convert/record-lines.ts';

/** Index of the column that --label names; undefined if it names none. @throws ERR_CONFIG */
const findNamedLabel = (shape: CsvShape, { label = 'last' }: SamplesOptions) =>
  label === 'last' ? undefined : findColumn(listNamedColumns(shape), label, 'label');

/** True if the last column may not be the one to predict: then the full examination chooses the label. */
function isLabelUncertain(
  { headings, fields, hasHeader, rising = [] }: CsvShape,
  at: number,
  { label = 'last', labels, rowColumns }: SamplesOptions,
): boolean {
  if (label !== 'last' || labels === 'none' || !hasHeader) return false;
  if (fields > SCHEMA_COLUMNS) return false;
  const name = headings[at] ?? '';
  if (rowColumns !== undefined || !isPlainName(name)) return true;
  if (isYearName(name) || isCoordinateName(name)) return true;
  return rising.includes(at) && !isMeasureName(name);
}

/** The label column of a training set, −1 without a label; undefined if a column needs the full examination. */
function findTrainingLabel(shape: CsvShape, options: SamplesOptions): number | undefined {
  const { label = 'last', labels } = options;
  const { names, headings, fields, hasHeader, rising = [] } = shape;
  if (shape.unclear) return undefined;
  // A label column that is named but not used must be dropped, which needs the full examination.
  if (labels === 'none' && label !== 'last') return undefined;
  if (findTargetFields(listNamedColumns(shape), options).length > 0) return undefined;
  const at = labels === 'none' ? -1 : (findNamedLabel(shape, options) ?? fields - 1);
  if (isLabelUncertain(shape, at, options)) return undefined;
  // The full examination decides whether an ascending column is a row index.
  if (rising.some((field) => field !== at && !isMeasureName(headings[field] ?? '')))
    return undefined;
  if (options.hasRatingIds === true && findUserAndItem(names).length > 0) return undefined;
  const arePlain = !hasHeader || names.every((name, field) => field === at || isPlainName(name));
  return arePlain ? at : undefined;
}

const isPlainFeature = (feature: FeatureColumn): boolean =>
  feature.kind === 'number' &&
  feature.part === undefined &&
  feature.missing === undefined &&
  feature.offset === undefined &&
  // The plain-number kernel would misread 1.234, which means 1234 in a column with decimal commas.
  feature.form?.decimal !== ',';

/** The label column (−1: none) and the features, in ascending order. Other columns are left out. */
type PlainFields = { readonly label: number; readonly features: readonly number[] };

function findTrainingFields(shape: CsvShape, options: SamplesOptions): PlainFields | undefined {
  const { table: { drop, columns: only } = {} } = options;
  const label = findTrainingLabel(shape, options);
  if (label === undefined) return undefined;
  const all = upTo(shape.fields).filter((at) => at !== label);
  if ((drop ?? only) === undefined) return { label, features: all };
  // Leaving out a column needs a schema. With these options, 20210304 has always been read as a date.
  if (shape.fields > SCHEMA_COLUMNS || shape.hasDateNumbers) return undefined;
  const columns = listNamedColumns(shape);
  const [dropped, kept] = [
    findColumns(columns, drop, 'drop'),
    findColumns(columns, only, 'columns'),
  ];
  const features = all.filter((at) => !dropped.has(at) && (kept.size === 0 || kept.has(at)));
  return features.length === 0 || dropped.has(label) ? undefined : { label, features };
}

/** Undefined unless the file has the schema's numeric features in order, and besides only columns that it leaves out. */
function findPredictionFields(
  probe: Probe,
  schema: Schema,
  options: SamplesOptions,
): PlainFields | undefined {
  const shape = asCsvShape(probe);
  if (schema.targets !== undefined) return undefined;
  const named = findNamedLabel(shape, options);
  if (schema.missingValues !== undefined || !schema.features.every(isPlainFeature))
    return undefined;
  const { fields: features, ...matched } = matchSchema(probe, schema);
  const label = named ?? matched.label;
  const isInOrder = features.every(
    (field, i) => field !== label && field > (features[i - 1] ?? -1),
  );
  if (matched.doubts.length > 0 || !isInOrder) return undefined;
  const hasNoOthers = shape.fields === features.length + (label >= 0 ? 1 : 0);
  const areOthersDropped =
    matched.notes.length === 0 &&
    named === undefined &&
    schema.leftOut.every(({ why, name }) => why === 'asked' && !isRowIdName(name));
  return hasNoOthers || areOthersDropped ? { label, features } : undefined;
}

/** Undefined unless the first lines show plain numbers in all columns but the label. */
export function findPlainFields(probe: Probe, options: SamplesOptions): PlainFields | undefined {
  const { like, group, table: { drop: _drop, columns: _columns, ...table } = {} } = options;
  const shape = asCsvShape(probe);
  const hasOptions = (group ?? options.zeroWeights) !== undefined || Object.keys(table).length > 0;
  const isIrregular = (probe.tidying?.notes.length ?? 0) > 0 || shape.doubts.length > 0;
  if (hasOptions || isIrregular || shape.fields < 2) return undefined;
  const schema = like?.schema;
  const found = schema
    ? findPredictionFields(probe, schema, options)
    : findTrainingFields(shape, options);
  const template = findTemplate(options);
  const fitted = template && findPredictionFields(probe, template, options);
  if (template && fitted?.features.join() !== found?.features.join()) return undefined;
  return shape.texts.every((field) => field === found?.label) ? found : undefined;
}

/** The columns of a table of plain numbers. */
export function inferPlainSchema(
  probe: Probe,
  { label, features: positions }: PlainFields,
  options: SamplesOptions,
): TableSchemaPlan {
  const { like, labels = 'class', coded = false } = options;
  const { hasHeader, fields } = asCsvShape(probe);
  const columns = listNamedColumns(asCsvShape(probe));
  const locateColumn = (at: number) => toColumnRef(columns[at]!);
  const used = new Set(positions).add(label);
  const featureFields = positions.slice(0, like?.columns);
  const offsets = new Map(like?.columnOffsets?.map(({ column, offset }) => [column, { offset }]));
  const own: Schema = like?.schema ?? {
    named: hasHeader,
    fields,
    leftOut: columns
      .filter(({ at }) => !used.has(at))
      .map((column) => ({ ...toColumnRef(column), why: 'asked' })),
    decimal: '.',
    dayFirst: true,
    label: label < 0 ? null : locateColumn(label),
    features: featureFields.map((at, to) => {
      const mean = coded === false && { mean: 0 };
      return {
        kind: 'number',
        ...locateColumn(at),
        to,
        ...offsets.get(to),
        ...mean,
        form: { decimal: '.', ...(!options.ignoresSigns && { sign: '' }) },
      };
    }),
  };
  const schema = like ? own : markVectors(own, options).schema;
  const isLabelled = label >= 0 && labels !== 'none';
  const mapping = {
    features: schema.features.map((feature, i) => ({ feature, field: featureFields[i]! })),
    label: isLabelled ? { at: label, kind: labels, form: {}, everyText: false } : undefined,
    locale: schema,
    texts: new Map(),
    codes: [],
  };
  const surplus = positions.length - featureFields.length;
  const warnings = [`dropped ${surplus} columns beyond the training set's ${featureFields.length}`];
  // The plain-number kernel subtracts no offsets.
  const plain = offsets.size === 0 && { plain: { label } };
  return { schema, mapping, notes: [], doubts: surplus > 0 ? warnings : [], ...plain };
}

/** The columns for a model without a schema, by position. @throws ERR_DATA for a file with too few columns */
export function mapColumnsByPosition(
  probe: Probe,
  { columns }: Pick<Preprocessing<'samples'>, 'columns'>,
  options: SamplesOptions,
): TableSchemaPlan {
  requireStorage(probe.path, false, options);
  const shape = asCsvShape(probe);
  const last = shape.fields === columns ? -1 : shape.fields - 1;
  const at = findNamedLabel(shape, options) ?? last;
  const features = shape.fields - (at < 0 ? 0 : 1);
  if (features >= columns)
    return inferPlainSchema(
      probe,
      { label: at, features: upTo(shape.fields).filter((field) => field !== at) },
      options,
    );
  const rule = `the training data has ${columns} feature columns`;
  const actual = `${features} feature columns`;
  throw positionedError(probe.path, findSourceLine(probe, probe.dataLine), 1, rule, actual);
}
