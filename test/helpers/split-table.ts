// Splits comma-separated lines into typed columns, and calls the kernels that read them.
import * as assert from 'uvu/assert';
import type { Lab } from './lab.ts';

export const FACTS = 432;
const zeros = (lab: Lab, bytes: number) => lab.output(new Uint8Array(bytes));

/** `needs`: the bits of each field. By default numbers and dates are values. */
export function splitTable(
  lab: Lab,
  text: string,
  fields: number,
  needs = Array<number>(fields).fill(7),
) {
  // A scan reads 16 bytes at a time.
  const at = lab.output(Uint8Array.from(Buffer.from(text + '\0'.repeat(32))));
  const end = at + text.length;
  const rowsMax = lab.kernels.text_lines(at, end);
  const [state, columns, lines] = [
    zeros(lab, 4096),
    zeros(lab, fields * 32),
    zeros(lab, rowsMax * 4),
  ];
  const buffers = [zeros(lab, 65_536), zeros(lab, fields * (17 * rowsMax + 7))] as const;
  const form = [44, 0, fields, lab.input(Uint8Array.from(needs)), rowsMax] as const;
  assert.is(lab.kernels.table_split(at, end, state, ...form, columns, lines, ...buffers), 0);
  return { rows: lab.i32(state + 12, 1)[0]!, fields, columns, lines, state };
}

type Table = ReturnType<typeof splitTable>;

export function profileTable(lab: Lab, { rows, fields, columns, state }: Table, distinctMax = 100) {
  const [facts, texts] = [zeros(lab, fields * FACTS), zeros(lab, (1 + fields * rows) * 32)];
  const work = [zeros(lab, (rows + 1) * 16), zeros(lab, (4 * rows + 1) * 4)] as const;
  const options = [zeros(lab, fields), 0, distinctMax, 0, 0] as const;
  lab.kernels.table_profile(rows, 0, fields, columns, state, ...options, facts, texts, ...work);
  return { facts, texts };
}

/** Encodes dense rows of 4 numbers by a plan with a record per field. Rows without a label are dropped if `labelled`. */
export function encodeTable(
  lab: Lab,
  { rows, fields, columns, lines, state }: Table,
  steps: readonly number[],
  { known = zeros(lab, 64 + 16 * 4), labelled = 0 } = {},
) {
  const plan = [fields, lab.input(Int32Array.from(steps)), known] as const;
  const form = [0, 4, labelled, 0, 0, 4096, 256, zeros(lab, 128 * 1024)] as const;
  const work = [zeros(lab, (20 * fields + 21) * (rows + 1)), zeros(lab, fields * 64)] as const;
  const [target, x] = [zeros(lab, rows * 4), zeros(lab, rows * 16)];
  const output = [target, 0, 0, x, zeros(lab, rows * 16), 0, 0, 0, 0] as const;
  const batch = [rows, fields, columns, lines, state] as const;
  assert.is(lab.kernels.table_encode(...batch, ...plan, ...form, ...work, ...output), 0);
  return { target, x };
}
