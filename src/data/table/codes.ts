// Builds the table in which kernels look up cell texts. It includes the codes that mean "missing" in any column: 99,
// -999, "refused". The training options name these codes, and the schema stores them.
import { SystemError } from '../../base/errors.ts';
import { optionTypes, requireType } from '../../base/option-types.ts';
import { msg } from '../../base/message.ts';
import { MISSING } from '../../engine/memory/bindings/parse/plan.ts';
import type { KnownTask } from '../tasks.ts';

/** Splits the option into codes: `99,-999` gives two. @throws ERR_CONFIG for an empty code */
export function parseMissingCodes(option: readonly (string | number)[] = []): readonly string[] {
  requireType(msg`--missing-values`, option, optionTypes.list);
  const codes = option.flatMap((code) => String(code).split(',')).map((code) => code.trim());
  if (codes.includes('')) {
    const rule = msg`--missing-values must list the codes for missing values, as in 99,-999`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}; got an empty one, which always counts as missing`,
    );
  }
  return [...new Set(codes)];
}

/** Spellings of a code: programs write 99 as 99.0 in columns with missing cells. */
export function listCodeSpellings(code: string): readonly string[] {
  if (!/^[+-]?\d+([.,]0+)?$/.test(code)) return [code];
  const whole = code.replace(/[.,]0+$/, '').replace(/^\+/, '');
  return [...new Set([code, ...['', '.0', '.00', ',0', ',00'].map((end) => whole + end)])];
}

/** In plan record `record`, the cell `text` sets output column `to` to `value`. */
export type KnownText = readonly [text: string, record: number, to: number, value: number];

/** Collects the entries of a table for kernels, after `first`. There may be millions, so they are kept by column. */
export function collectKnownTexts(first: readonly KnownText[]) {
  const texts: string[] = [];
  const [records, columns, values]: [number[], number[], number[]] = [[], [], []];
  const add = (text: string, record: number, to: number, value: number): void => {
    texts.push(text);
    records.push(record);
    columns.push(to);
    values.push(value);
  };
  for (const entry of first) add(...entry);
  const toTask = (): KnownTask => ({
    kind: 'known',
    texts: texts.join('\n'),
    records: new Int32Array(records),
    to: new Int32Array(columns),
    values: new Float64Array(values),
  });
  return { add, toTask };
}

/** Entries that mark each code as a missing cell, in each of the given plan records. */
export function listMissingEntries(
  records: readonly number[],
  codes: readonly string[],
): KnownText[] {
  const texts = codes.flatMap(listCodeSpellings);
  return records.flatMap((record) => texts.map((text) => [text, record, MISSING, 0] as const));
}
