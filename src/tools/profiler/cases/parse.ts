// Timing cases for the kernels that read files: see ../cases.ts. A step is a byte of text.
import {
  LABEL_TABLE_BYTES,
  MAX_LABELS as labelsMax,
} from '../../../engine/memory/bindings/parse/labels.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

const stateBytes = 256;
const comma = 44;

/** About `bytes` bytes of text: up to 200 distinct lines, repeated. */
function lines(lab: KernelLab, bytes: number, line: () => string) {
  const distinct: string[] = [];
  let length = 0;
  while (distinct.length < 200 && length < bytes)
    length += distinct[distinct.push(line()) - 1]!.length;
  const { at, bytes: size } = lab.text(distinct.join('').repeat(Math.ceil(bytes / length)));
  const labels = lab.allocate(LABEL_TABLE_BYTES);
  const common = { text: at, end: at + size, state: lab.allocate(stateBytes), labels };
  const again = lab.snapshot([labels, LABEL_TABLE_BYTES]);
  return {
    ...common,
    target: lab.allocate(4 * size),
    steps: size,
    labelsMax,
    labelBytesMax: 256,
    again,
  };
}

export const parse: TimingCases = {
  parse_libsvm: {
    per: 'byte',
    bytes: 1,
    args(lab, n) {
      const entry = (_: unknown, j: number) =>
        ` ${1 + 500 * j + lab.randomBelow(500)}:${lab.decimal(6)}`;
      const line = () => `${lab.randomBelow(2)}${Array.from({ length: 50 }, entry).join('')}\n`;
      const text = lines(lab, n, line);
      const [rowsMax, entriesMax] = [text.steps >> 1, text.steps >> 2];
      return {
        ...text,
        base: -1,
        columns: 1e8,
        indexMax: 1e8,
        rowsMax,
        entriesMax,
        labelling: 0,
        bare: 0,
        rowStart: lab.allocate(4 * (rowsMax + 1)),
        index: lab.allocate(4 * entriesMax),
        value: lab.allocate(4 * entriesMax),
        queries: 0,
        exact: 0,
        shifted: 0,
        offsets: 0,
      };
    },
  },
  parse_csv: {
    per: 'byte',
    bytes: 1,
    args(lab, n) {
      const columns = 21;
      const cells = () => Array.from({ length: columns - 1 }, () => lab.decimal(5)).join(',');
      const text = lines(lab, n, () => `${cells()},${lab.randomBelow(2)}\n`);
      const [rowsMax, stride] = [Math.floor(text.steps / (2 * columns)), 20];
      return {
        ...text,
        delimiter: comma,
        columns,
        labelColumn: columns - 1,
        keep: 20,
        stride,
        rowsMax,
        numeric: 0,
        exact: 0,
        x: lab.allocate(4 * stride * rowsMax),
      };
    },
  },
  parse_ratings: {
    per: 'byte',
    bytes: 1,
    args(lab, n) {
      const line = () =>
        `${1 + lab.randomBelow(70_000)} ${1 + lab.randomBelow(10_000)} ${1 + lab.randomBelow(5)}\n`;
      const text = lines(lab, n, line);
      const entriesMax = text.steps >> 1;
      return {
        ...text,
        separator: 2,
        fields: 3,
        least: 0,
        userMax: 1e8,
        itemMax: 1e8,
        countMax: 0,
        after: -1,
        entriesMax,
        labels: 0,
        user: lab.allocate(4 * entriesMax),
        item: lab.allocate(4 * entriesMax),
        value: lab.allocate(4 * entriesMax),
      };
    },
  },
  bytes_copy: {
    per: 'byte',
    bytes: 2,
    args: (lab, n) => ({ n, from: lab.floats(n / 4), to: lab.allocate(n) }),
  },
  u8_to_f32_rows: {
    per: 'element',
    bytes: 5,
    args: (lab, n) => ({
      rows: Math.floor(n / 64),
      columns: 64,
      fromStride: 64,
      toStride: 64,
      from: lab.floats(n / 4),
      to: lab.allocate(4 * n),
    }),
  },
};
