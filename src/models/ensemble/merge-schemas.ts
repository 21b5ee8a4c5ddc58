// Merges the schemas of an ensemble's members into the one by which its rows are read. Each feature keeps all that any
// member needs of its cells; member-columns.ts derives the members' own columns from it.
import { throwConfigError } from '../../base/errors.ts';
import { groupBy, upTo } from '../../base/lists.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { findWeightColumn } from '../../data/preprocessing.ts';
import {
  featureWidth,
  sourceColumnName,
  type CellFormat,
  type ColumnRef,
  type FeatureColumn,
  type IgnoredColumn,
  type NumberColumn,
  type Schema,
  type WordsColumn,
} from '../../engine/dataset/schema.ts';
import { hasCategories, identifyFeature, listInputColumns } from './shared-features.ts';
import type { StoredMember } from './stored.ts';
import { mergeStrays } from '../../data/cells/unreadable.ts';

/** A member's schema, without the features that hold its inputs. */
type MemberSchema = Schema & { readonly member: StoredMember };

type MemberFeature = { readonly feature: FeatureColumn; readonly member: StoredMember };

function throwConflict(what: string, members: readonly StoredMember[]): never {
  const names = [...new Set(members.map(({ name }) => name))].join(', ');
  const rule = `the members of an ensemble must read ${what} alike, and ${names} do not`;
  return throwConfigError(`${rule}\ngive them the same table options`);
}

/** A stacked member may have got its cells parsed already, so its formats say nothing about the file. */
const readsCells = ({ member }: { readonly member: StoredMember }) => member.inputs === undefined;

/** The format that has the keys of all. @throws ERR_CONFIG if two have different values for one */
function mergeForms(uses: readonly MemberFeature[]): CellFormat | undefined {
  const readers = uses.some(readsCells) ? uses.filter(readsCells) : uses;
  const forms = readers.flatMap(({ feature }) => (feature as NumberColumn).form ?? []);
  if (forms.length === 0) return undefined;
  const { missing: _missing, sign, ...merged } = Object.assign({}, ...forms) as CellFormat;
  const differs = ([key, value]: [string, unknown]) =>
    key in merged && value !== merged[key as keyof typeof merged];
  if (forms.some((form) => Object.entries(omitUndefined(form)).some(differs))) {
    const members = readers.map(({ member }) => member);
    throwConflict(`the column "${uses[0]!.feature.name}"`, members);
  }
  const missing = unite(forms.map((form) => form.missing ?? []));
  return {
    ...merged,
    ...(missing.length > 0 && { missing }),
    ...(sign !== undefined && forms.every((form) => form.sign === sign) && { sign }),
  };
}

const unite = (lists: readonly (readonly string[])[]) => [...new Set(lists.flat())];

/** The feature that serves all of its uses, without its place. */
function mergeFeature(uses: readonly MemberFeature[]): FeatureColumn {
  const all = uses.map(({ feature }) => feature);
  const { name, heading, at, part, kind } = all[0]!;
  const vector = all.find((feature) => feature.vector)?.vector;
  const base = {
    ...omitUndefined({ heading, part, vector }),
    name,
    at,
    to: 0,
    ...(all.every(({ aside }) => aside) && { aside: all[0]!.aside! }),
    ...(all.some(({ ragged }) => ragged) && { ragged: true as const }),
    ...(all.some(({ optional }) => optional) && { optional: true as const }),
  };
  if (hasCategories(all[0]!)) {
    const lists = all.flatMap((feature) => ('categories' in feature ? [feature.categories] : []));
    const categories =
      lists.length > 0 ? unite(lists) : upTo(part?.of === 'month' ? 12 : 24).map(String);
    const hasIndicator = all.some(({ missing }) => missing !== undefined);
    return { kind: 'category', ...base, categories, ...(hasIndicator && { missing: 0 }) };
  }
  if (kind === 'words') {
    const texts = all as readonly WordsColumn[];
    const { separator } = texts[0]!;
    if (texts.some((text) => text.separator !== separator)) {
      const members = uses.map(({ member }) => member);
      throwConflict(`the column "${name}"`, members);
    }
    const cut = texts.find((text) => text.cut)?.cut;
    const words = unite(texts.map((text) => text.words));
    return { kind, ...base, words, ...omitUndefined({ cut, separator }) };
  }
  const numbers = all as readonly NumberColumn[];
  const offset = numbers.find((number) => number.offset !== undefined)?.offset;
  const { last } = numbers[0]!;
  const strays = mergeStrays(numbers.map((number) => number.strays));
  const lists = numbers.flatMap(({ thresholds }) => (thresholds ? [thresholds] : []));
  const thresholds = [...new Set(lists.flat())].sort((a, b) => a - b);
  if (offset !== undefined && thresholds.length > 0)
    throwConfigError(
      `the column "${name}" has too many digits to serve both imported trees and other members: subtract ${offset} from it`,
    );
  const optional = omitUndefined({
    offset,
    last,
    strays,
    form: mergeForms(uses),
    thresholds: lists.length > 0 && offset === undefined ? thresholds : undefined,
  });
  return { kind: kind as NumberColumn['kind'], ...base, ...optional };
}

const identifyColumn = (column: ColumnRef) => sourceColumnName(column) || String(column.at);

/** The position of each column of the table. A member may lack some; the one with the most decides their order. */
function numberColumns(schemas: readonly Schema[]): ReadonlyMap<string, number> {
  const positions = new Map<string, number>();
  const taken = new Set<number>();
  let end = schemas[0]!.fields;
  for (const { features, leftOut, label } of schemas) {
    for (const column of [...features, ...leftOut, ...(label ? [label] : [])]) {
      if (positions.has(identifyColumn(column))) continue;
      const at = taken.has(column.at) ? end : column.at;
      positions.set(identifyColumn(column), at);
      taken.add(at);
      end = Math.max(end, at + 1);
    }
  }
  return positions;
}

/** The readers take the parts and the time zone of a date from the first feature of its column. */
const rankFeature = ({ kind, part }: FeatureColumn) => (part ? 2 : Number(kind !== 'date'));

/** Places the features one after the other, in the order of their columns. */
function placeFeatures(features: readonly FeatureColumn[]): readonly FeatureColumn[] {
  let to = 0;
  return features
    .toSorted((a, b) => a.at - b.at || rankFeature(a) - rankFeature(b))
    .map((feature) => {
      const width = featureWidth(feature);
      const missing = feature.missing !== undefined && { missing: to + width - 1 };
      to += width;
      return { ...feature, to: to - width, ...missing };
    });
}

function readMemberSchema(member: StoredMember, classCount: number): MemberSchema[] {
  const { schema } = member.facts;
  if (schema === undefined) return [];
  const inputs = new Set(listInputColumns(member, classCount));
  const weightColumn = findWeightColumn(member.facts);
  const weights = schema.features
    .filter(({ to }) => to === weightColumn)
    .map(({ name, at }): IgnoredColumn => ({ name, at, why: 'asked' }));
  const features = schema.features.filter(({ to }) => !inputs.has(to) && to !== weightColumn);
  // Its other columns are inputs, or are listed by the members that they come from.
  if (member.inputs) return [{ ...schema, features, leftOut: [], label: null, fields: 0, member }];
  return [{ ...schema, features, leftOut: [...schema.leftOut, ...weights], member }];
}

/** @throws ERR_CONFIG if the members have different codes for missing values */
function checkMissingCodes(schemas: readonly MemberSchema[]): void {
  const readers = schemas.filter(readsCells);
  if (new Set(readers.map(({ missingValues = [] }) => missingValues.join('\n'))).size <= 1) return;
  const members = readers.map(({ member }) => member);
  throwConflict('missing values', members);
}

/** Undefined if no member has a schema. @throws ERR_CONFIG if the members read a column differently */
export function mergeSchemas(
  members: readonly StoredMember[],
  classCount: number,
): Schema | undefined {
  const schemas = members
    .flatMap((member) => readMemberSchema(member, classCount))
    .sort((a, b) => b.fields - a.fields);
  if (schemas.length === 0) return undefined;
  const uses = schemas.flatMap(({ features, member }) =>
    features.map((feature) => ({ feature, member })),
  );
  checkMissingCodes(schemas);
  const label = schemas.find((schema) => schema.label !== null)?.label ?? null;
  const positions = numberColumns(schemas);
  const locate = <Column extends ColumnRef>(column: Column) => ({
    ...column,
    at: positions.get(identifyColumn(column))!,
  });
  const byIdentity = groupBy(uses, ({ feature }) => identifyFeature(feature));
  const features = placeFeatures([...byIdentity.values()].map(mergeFeature).map(locate));
  const listed = new Set([...features, ...(label ? [label] : [])].map(identifyColumn));
  const leftOut = schemas
    .flatMap((schema) => schema.leftOut)
    .filter((column) => listed.size < listed.add(identifyColumn(column)).size);
  const { member: _member, recordsStrays: _records, fields, ...conventions } = schemas[0]!;
  return {
    ...conventions,
    ...(schemas.every((schema) => schema.recordsStrays) && { recordsStrays: true }),
    fields: [...positions.values()].reduce((count, at) => Math.max(count, at + 1), fields),
    features,
    leftOut: leftOut.map(locate),
    label: label && locate(label),
  };
}
