// Reads the ONNX operators that impute missing values and encode categories.
import { columnOf, zero, soleSource, type Column } from './columns.ts';
import type { Operation } from './file.ts';
import { cell, columns, columnsOf, isNumbers, refuseOperator, type Read } from './values.ts';

/** Replaces missing cells by `fill`. `code`: a number that means missing. */
function filled(
  all: readonly Column[],
  { fill, code }: { readonly fill: (i: number) => number; readonly code?: number },
  operation: Operation,
) {
  return columns(
    all.map((column, i) => {
      const [source, weight] = soleSource(column) ?? [];
      const isPlain = source?.kind === 'number' && source.fill === undefined;
      if (!isPlain || weight !== 1 || column.start !== 0) {
        return refuseOperator(operation, 'imputes columns that were already transformed');
      }
      const codes = code === undefined || Number.isNaN(code) ? {} : { codes: [code] };
      return columnOf({ ...source, ...codes, fill: fill(i) });
    }),
  );
}

export const imputer: Read = ([value], operation) => {
  const { how } = operation;
  const numbers = how.numbers('imputed_value_floats');
  const fills = numbers.length > 0 ? numbers : how.numbers('imputed_value_int64s');
  const code = how.number('replaced_value_float') ?? how.number('replaced_value_int64') ?? 0;
  const all = columnsOf(value, operation);
  return filled(all, { fill: (i) => cell(fills, i, 0), code }, operation);
};

/** One-hot columns of an input: one for each text. */
const signs = (input: number, texts: readonly string[]) =>
  texts.map((text) => columnOf({ kind: 'category', input, text }));

export const oneHot: Read = ([value], operation) => {
  const { how } = operation;
  const texts = how.texts('cats_strings');
  const names = texts.length > 0 ? texts : how.numbers('cats_int64s').map(String);
  if (value?.kind === 'texts') return columns(value.inputs.flatMap((input) => signs(input, names)));
  const inputs = columnsOf(value, operation).map((column) => {
    const [source] = soleSource(column) ?? [];
    return source?.kind === 'number' ? source.input : refuseOperator(operation);
  });
  return columns(inputs.flatMap((input) => signs(input, names)));
};

export const labelEncoder: Read = ([value], operation) => {
  const { how } = operation;
  const texts = how.texts('keys_strings');
  if (value?.kind === 'texts' && texts.length > 0 && value.inputs.length === 1) {
    const numbers = how.numbers('values_floats');
    const codes = numbers.length > 0 ? numbers : how.numbers('values_int64s');
    const [input = 0] = value.inputs;
    return [{ kind: 'codes', input, codes: new Map(texts.map((text, i) => [text, codes[i]!])) }];
  }
  const classes = how.texts('values_strings');
  if (value?.kind === 'best' && classes.length > 0) return [{ ...value, kind: 'label', classes }];
  return refuseOperator(operation);
};

export const equal: Read = ([value, to], operation) => {
  if (!isNumbers(to)) return refuseOperator(operation);
  if (value?.kind === 'codes') {
    const texts = new Map([...value.codes].map(([text, code]) => [code, text]));
    const { input } = value;
    return columns(
      to.numbers.map((code) => {
        const text = texts.get(code);
        return columnOf(
          text === ''
            ? { kind: 'gap', input }
            : { kind: 'category', input, ...(text !== undefined && { text }) },
        );
      }),
    );
  }
  const [source] = soleSource(columnsOf(value, operation)[0] ?? zero) ?? [];
  if (source?.kind !== 'number') return refuseOperator(operation);
  return columns([columnOf({ kind: 'gap', input: source.input, code: to.numbers[0]! })]);
};

export const isMissing: Read = ([value], operation) =>
  columns(
    columnsOf(value, operation).map((column) => {
      const [source] = soleSource(column) ?? [];
      return source?.kind === 'number'
        ? columnOf({ kind: 'gap', input: source.input })
        : refuseOperator(operation);
    }),
  );

/** The categories, indexed by their codes, which start at 0. */
function categoriesOf(codes: ReadonlyMap<string, number>): readonly string[] {
  const texts: string[] = [];
  for (const [text, code] of codes) texts[code] = text;
  return texts;
}

export const where: Read = ([test, then, other], operation) => {
  const [source] = soleSource(columnsOf(test, operation)[0] ?? zero) ?? [];
  const value = isNumbers(then) ? then.numbers[0]! : refuseOperator(operation);
  if (other?.kind === 'codes' && source?.kind === 'category' && source.text === undefined) {
    const { input, codes } = other;
    return columns([columnOf({ kind: 'code', input, categories: categoriesOf(codes) })]);
  }
  if (source?.kind !== 'gap') return refuseOperator(operation);
  const all = columnsOf(other, operation);
  if (source.code === undefined) return filled(all, { fill: () => value }, operation);
  const [own] = soleSource(all[0] ?? zero) ?? [];
  if (own?.kind !== 'number' || !Number.isNaN(value)) return refuseOperator(operation);
  return columns([columnOf({ ...own, codes: [...(own.codes ?? []), source.code] })]);
};
