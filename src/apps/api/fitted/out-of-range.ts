// Drift monitoring for services: finds the cells of a row that are unlike the training data.
import { configError, SystemError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { findCellConverter } from '../../../data/cells/typed-values.ts';
import type { Cell } from '../../../data/convert/tables/cells.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import { nameByPosition, type FeatureColumn, type Schema } from '../../../engine/dataset/schema.ts';
import {
  createUnknownCategoryTest,
  isNumberArray,
  readCell,
  type Row,
} from '../../../models/anywhere/cells.ts';
import { createRowEncoder } from '../../../models/anywhere/rows.ts';
import { toRowInput } from '../../../models/anywhere/samples.ts';
import type { AnyFacts, FeatureRanges } from '../../../models/core/model/facts.ts';
import { splitTargets } from '../../../models/core/save/targets.ts';
import { isEnsemble, type EnsembleFacts } from '../../../models/ensemble/stored.ts';
import { findFitted } from './fitted.ts';
import { readRowMetadata, type RowMetadata } from './row-schema.ts';
import { isUnreadable } from './strict.ts';
import { checkExtraArguments } from '../options/resolve-options.ts';

type RangedModel = RowMetadata & { readonly ranges: FeatureRanges };

/** Relative tolerance, since a column's minimum and maximum are saved with 7 digits. */
const rounding = 1e-6;

function isOutOfRange({ least, most }: FeatureRanges, column: number, x: number): boolean {
  const [low = -Infinity, high = Infinity] = [least[column], most[column]];
  const margin = rounding * Math.max(Math.abs(low), Math.abs(high));
  return x < low - margin || x > high + margin;
}

/** The models that have ranges and read the rows themselves: this one, its members, or those of its targets. */
function listRangedModels(saved: { model: string; facts: AnyFacts }): readonly RangedModel[] {
  const { facts } = saved;
  const ranges = facts.seen ?? facts.ranges;
  if (ranges !== undefined) return [{ ...(facts as RowMetadata), ranges }];
  if (isEnsemble(saved)) {
    const members = (facts as EnsembleFacts).members.filter(({ inputs }) => inputs === undefined);
    return members.flatMap(listRangedModels);
  }
  if (facts.targets === undefined) return [];
  return splitTargets({ ...saved, tensors: [] }).flatMap(({ trained }) =>
    listRangedModels(trained),
  );
}

const isChecked = (feature: FeatureColumn) =>
  !('words' in feature) && feature.part === undefined && !feature.aside;

const hasRange = (feature: FeatureColumn) =>
  isChecked(feature) && (feature.kind === 'number' || feature.kind === 'date');

/** An unreadable cell is a finding here, and no error. */
const acceptAnyText = ({ recordsStrays: _, ...schema }: Schema): Schema => schema;

/** `columns`: of one model's numeric features, by name. `check`: returns a test for each column of a row. */
function createRangeCheck(model: RangedModel) {
  const { ranges, features } = model;
  const schema = model.schema && nameByPosition(model.schema);
  const encode = schema && createRowEncoder(acceptAnyText(schema), features, { isTransient: true });
  const offsets = listOffsets(model);
  const subtractOffsets = (x: number[]) => {
    for (const { column, offset } of offsets) x[column]! -= offset;
    return x;
  };
  return {
    columns: new Map(schema?.features.filter(hasRange).map(({ name, to }) => [name, to])),
    check(row: object) {
      const x = isNumberArray(row) ? subtractOffsets(Array.from(row)) : encode!(row as Row);
      return (column: number) => isOutOfRange(ranges, column, x[column]!);
    },
  };
}

/** True for an unknown category, and for a number or date that cannot be parsed. */
function createCellCheck(feature: FeatureColumn, schema: Schema): (cell: Cell) => boolean {
  if ('words' in feature) return () => false;
  if ('categories' in feature) return createUnknownCategoryTest(feature.categories);
  return (cell) => isUnreadable(feature, schema, cell);
}

type RowCheck = (row: object) => readonly string[];

/** @throws ERR_CONFIG if the model has numeric columns, but no ranges */
function createRowCheck(model: object): RowCheck {
  const metadata = readRowMetadata(model);
  const schema = metadata.schema && nameByPosition(metadata.schema);
  const rangeChecks = listRangedModels(findFitted(model)!).map(createRangeCheck);
  if (rangeChecks.length === 0 && (schema?.features.some(hasRange) ?? true)) {
    const rule = 'the model has no ranges of its training data, so drift cannot be detected';
    const remedy = 'train it with this version, on a table or on a matrix of up to 5,000 columns';
    throw new SystemError('ERR_CONFIG', `${rule}: ${remedy}`);
  }
  const features = (schema?.features ?? []).filter(isChecked).map((feature) => ({
    name: feature.name,
    isOdd: createCellCheck(feature, schema!),
    places: rangeChecks.flatMap(({ columns }, member) =>
      columns.has(feature.name) ? { member, column: columns.get(feature.name)! } : [],
    ),
  }));
  const context = schema && { convert: findCellConverter(schema) };
  return (given) => {
    const row = toRowInput(metadata, given) as object;
    const isList = isNumberArray(row);
    if (isList ? row.length !== metadata.features : schema === undefined)
      throw configError(`the row must be a list of ${metadata.features} numbers`, row);
    // Each member of an ensemble may have seen only some of the rows, so all must agree.
    const tests = rangeChecks.map(({ check }) => check(row));
    if (isList)
      return upTo(row.length)
        .filter((column) => tests.length > 0 && tests.every((isOutside) => isOutside(column)))
        .map(String);
    const unlike = features.filter(
      ({ name, isOdd, places }) =>
        isOdd(readCell(row as Row, name, 'row', context)) ||
        (places.length > 0 && places.every(({ member, column }) => tests[member]!(column))),
    );
    return [...new Set(unlike.map(({ name }) => name))];
  };
}

const checks = new WeakMap<object, RowCheck>();

/**
 * Names the columns in which a row is unlike the training data: numbers and dates that are out of range or cannot be
 * parsed, and unknown categories. Missing values are ignored. If such cells become frequent, the data has drifted, and
 * the model may be wrong.
 * @throws ERR_CONFIG for a model without the ranges of its training data, such as an imported one
 */
export function outOfRangeFeatures(model: object, row: object): readonly string[];
export function outOfRangeFeatures(
  model: object,
  row: object,
  ...extra: unknown[]
): readonly string[] {
  checkExtraArguments('outOfRangeFeatures', extra);
  if (!checks.has(model)) checks.set(model, createRowCheck(model));
  return checks.get(model)!(row);
}
