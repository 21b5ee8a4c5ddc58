// Reads the ONNX operators that impute missing values and encode categories.
import { sourceColumn, soleSource, type Column } from './columns.ts';
import type { Operation } from './file.ts';
import {
  broadcastItem,
  columns,
  expectColumns,
  isNumericConstant,
  throwUnsupported,
  type OperatorReader,
} from './values.ts';

/** Replaces missing cells by `fill`. `code`: a number that means missing. */
function impute(
  all: readonly Column[],
  { fill, code }: { readonly fill: (i: number) => number; readonly code?: number },
  operation: Operation,
) {
  return columns(
    all.map((column, i) => {
      const [source, weight] = soleSource(column) ?? [];
      const isPlain = source?.kind === 'number' && source.fill === undefined;
      if (!isPlain || weight !== 1 || column.intercept !== 0) {
        return throwUnsupported(operation, 'imputes columns that were already transformed');
      }
      const codes = code === undefined || Number.isNaN(code) ? {} : { codes: [code] };
      return sourceColumn(
        {
          ...source,
          ...codes,
          ...(!Number.isNaN(fill(i)) && { fill: fill(i) }),
        },
        column,
      );
    }),
  );
}

export const imputer: OperatorReader = ([value], operation) => {
  const { attributes } = operation;
  const numbers = attributes.numbers('imputed_value_floats');
  const fills = numbers.length > 0 ? numbers : attributes.numbers('imputed_value_int64s');
  const code =
    attributes.number('replaced_value_float') ?? attributes.number('replaced_value_int64') ?? 0;
  const all = expectColumns(value, operation);
  return impute(all, { fill: (i) => broadcastItem(fills, i, 0), code }, operation);
};

/** One-hot columns of an input: one for each text. */
const oneHotColumns = (input: number, texts: readonly string[]) =>
  texts.map((text) => sourceColumn({ kind: 'category', input, text }));

export const oneHot: OperatorReader = ([value], operation) => {
  const { attributes } = operation;
  const texts = attributes.texts('cats_strings');
  const names = texts.length > 0 ? texts : attributes.numbers('cats_int64s').map(String);
  if (value?.kind === 'texts')
    return columns(value.inputs.flatMap((input) => oneHotColumns(input, names)));
  const inputs = expectColumns(value, operation).map((column) => {
    const [source] = soleSource(column) ?? [];
    return source?.kind === 'number' ? source.input : throwUnsupported(operation);
  });
  return columns(inputs.flatMap((input) => oneHotColumns(input, names)));
};

export const labelEncoder: OperatorReader = ([value], operation) => {
  const { attributes } = operation;
  const texts = attributes.texts('keys_strings');
  if (value?.kind === 'texts' && texts.length > 0 && value.inputs.length === 1) {
    const numbers = attributes.numbers('values_floats');
    const codes = numbers.length > 0 ? numbers : attributes.numbers('values_int64s');
    const [input = 0] = value.inputs;
    return [{ kind: 'codes', input, codes: new Map(texts.map((text, i) => [text, codes[i]!])) }];
  }
  const classes = attributes.texts('values_strings');
  if (value?.kind === 'best' && classes.length > 0) return [{ ...value, kind: 'label', classes }];
  return throwUnsupported(operation);
};

export const equal: OperatorReader = ([value, to], operation) => {
  if (!isNumericConstant(to)) return throwUnsupported(operation);
  if (value?.kind === 'codes') {
    const texts = new Map([...value.codes].map(([text, code]) => [code, text]));
    const { input } = value;
    return columns(
      to.numbers.map((code) => {
        const text = texts.get(code);
        return sourceColumn(
          text === ''
            ? { kind: 'gap', input }
            : { kind: 'category', input, ...(text !== undefined && { text }) },
        );
      }),
    );
  }
  return columns(
    expectColumns(value, operation).map((column, i) => {
      const [source] = soleSource(column) ?? [];
      if (source?.kind !== 'number') return throwUnsupported(operation);
      return sourceColumn({
        kind: 'gap',
        input: source.input,
        code: broadcastItem(to.numbers, i, NaN),
      });
    }),
  );
};

export const isMissing: OperatorReader = ([value], operation) =>
  columns(
    expectColumns(value, operation).map((column) => {
      const [source] = soleSource(column) ?? [];
      return source?.kind === 'number'
        ? sourceColumn({ kind: 'gap', input: source.input })
        : throwUnsupported(operation);
    }),
  );

/** The categories, indexed by their codes, which start at 0. */
function listCategories(codes: ReadonlyMap<string, number>): readonly string[] {
  const texts: string[] = [];
  for (const [text, code] of codes) texts[code] = text;
  return texts;
}

export const where: OperatorReader = ([test, then, other], operation) => {
  const tests = expectColumns(test, operation).map((column) => soleSource(column)?.[0]);
  const { numbers } = isNumericConstant(then) ? then : throwUnsupported(operation);
  const [first] = tests;
  if (other?.kind === 'codes' && first?.kind === 'category' && first.text === undefined) {
    const { input, codes } = other;
    return columns([sourceColumn({ kind: 'code', input, categories: listCategories(codes) })]);
  }
  const fill = (i: number) => broadcastItem(numbers, i, NaN);
  const all = expectColumns(other, operation);
  if (first?.kind !== 'gap' || tests.length !== all.length) return throwUnsupported(operation);
  if (first.code === undefined) return impute(all, { fill }, operation);
  return columns(
    all.map((column, i) => {
      const [gap, [input] = []] = [tests[i], soleSource(column)];
      const isCode = gap?.kind === 'gap' && gap.code !== undefined && Number.isNaN(fill(i));
      if (!isCode || input?.kind !== 'number') return throwUnsupported(operation);
      return sourceColumn({ ...input, codes: [...(input.codes ?? []), gap.code] }, column);
    }),
  );
};
