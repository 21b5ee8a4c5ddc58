// Input validation for services: a JSON Schema of a model's rows.
import { configError } from '../../../base/errors.ts';
import {
  mayBeAbsent,
  nameByPosition,
  sourceColumnName,
  uniqueBySourceColumn,
  type FeatureColumn,
  type Schema,
} from '../../../engine/dataset/schema.ts';
import type { ColumnFacts, SharedFacts } from '../../../models/core/model/facts.ts';
import { findFitted } from './fitted.ts';
import { checkExtraArguments } from '../options/resolve-options.ts';

type JsonType = 'array' | 'boolean' | 'null' | 'number' | 'object' | 'string';

/** The subset of JSON Schema that `jsonSchemaOf` produces. */
export type JsonSchema = {
  /** The allowed JSON type or types. */
  readonly type: JsonType | readonly JsonType[];
  /** A description of the value. */
  readonly description?: string;
  /** Example values. */
  readonly examples?: readonly string[];
  /** The schemas of an object's fields. */
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  /** Names of the fields that must be present. */
  readonly required?: readonly string[];
  /** Schemas that must all match. */
  readonly allOf?: readonly JsonSchema[];
  /** Schemas of which at least one must match. */
  readonly anyOf?: readonly JsonSchema[];
  /** The schema of an array's items. */
  readonly items?: JsonSchema;
  /** Minimum length of an array. */
  readonly minItems?: number;
  /** Maximum length of an array. */
  readonly maxItems?: number;
};

export type RowMetadata = SharedFacts & Pick<ColumnFacts, 'features'>;

/** @throws ERR_CONFIG if the object is not a fitted model that takes rows */
export function readRowMetadata(model: object): RowMetadata {
  const metadata = findFitted(model)?.facts;
  if (metadata !== undefined && typeof metadata.features === 'number')
    return metadata as RowMetadata;
  throw configError('the model must be a tabular model returned by fit or load', model);
}

const categoriesShown = 20;

/** `null` is allowed everywhere: otherwise a validator that converts types would turn a missing number into 0. */
function cellSchema(feature: FeatureColumn): JsonSchema {
  if (feature.part?.of === 'number') {
    return { type: ['string', 'null'], description: 'several numbers, such as 120/80' };
  }
  if (feature.part?.of === 'choice') {
    const { separator } = feature.part;
    return {
      type: ['string', 'array', 'null'],
      description: `choices, with "${separator}" between them`,
    };
  }
  switch (feature.kind) {
    case 'number': {
      const { unit, times } = feature.form ?? {};
      if (unit === undefined && times === undefined) return { type: ['number', 'null'] };
      const description =
        unit === undefined ? 'a time, such as 14:30' : `in ${unit}, or with its unit`;
      return { type: ['number', 'string', 'null'], description };
    }
    case 'truth':
      return { type: ['boolean', 'string', 'null'] };
    case 'date':
      return { type: ['string', 'null'], description: 'a date, such as 2021-03-04' };
    case 'category':
    case 'code': {
      const examples = feature.categories.slice(0, categoriesShown);
      const isNumber = examples.some((text) => text !== '' && !Number.isNaN(Number(text)));
      return { type: isNumber ? ['string', 'number', 'null'] : ['string', 'null'], examples };
    }
    case 'words':
      return { type: ['string', 'null'], description: 'a text' };
  }
}

/** True if the model's numbers are the cells of a line without a header. */
const isPlainMatrix = (schema: Schema): boolean =>
  !schema.named &&
  schema.leftOut.length === 0 &&
  schema.features.every(({ kind, part, missing }) => kind === 'number' && !part && !missing);

/**
 * The rows that a model takes, as a JSON Schema: for validators, and for OpenAPI 3.1. A row of a matrix is a list of
 * numbers. The columns of another table without a header are named "0", "1" and so on.
 *
 *     app.post('/predict', { schema: { body: jsonSchemaOf(model) } }, …)
 */
export function jsonSchemaOf(model: object): JsonSchema;
export function jsonSchemaOf(model: object, ...extra: unknown[]): JsonSchema {
  checkExtraArguments('jsonSchemaOf', extra);
  const { features, schema } = readRowMetadata(model);
  if (schema === undefined || isPlainMatrix(schema)) {
    return { type: 'array', items: { type: 'number' }, minItems: features, maxItems: features };
  }
  const columns = uniqueBySourceColumn(nameByPosition(schema).features).filter(
    ({ aside }) => aside !== true,
  );
  const names = columns
    .filter((column) => column.aside ?? !mayBeAbsent(column))
    .map(sourceColumnName);
  const nestedNames = names.filter((name) => name.includes('.'));
  return {
    type: 'object',
    properties: Object.fromEntries(
      columns.map((column) => [sourceColumnName(column), cellSchema(column)]),
    ),
    required: names.filter((name) => !name.includes('.')),
    // The column `size.width` may also come as a nested object: {"size": {"width": 3}}.
    ...(nestedNames.length > 0 && {
      allOf: nestedNames.map((name) => ({
        type: 'object' as const,
        anyOf: name.split('.').map((_, i, parts) => {
          const prefix = parts.slice(0, parts.length - i).join('.');
          return { type: 'object' as const, required: [prefix] };
        }),
      })),
    }),
  };
}
