// One parser per line format. Each reserves scratch for the worst-case output of a chunk and calls its kernel. It
// returns the addresses of the output, or undefined after a violation.
import { limits } from '../../base/limits.ts';
import {
  readKernelState,
  runKernel,
  setBytesOnly,
  allocateSparseRows,
  type LineBatch,
  type KernelOutput,
} from './kernel.ts';
import type { BagRules, CsvRules, LibsvmRules, ParseRules, TripleRules } from './rules.ts';
import { LABEL, TERMS } from '../../engine/memory/bindings/parse/bags.ts';
import {
  NUMBER_TARGETS,
  NUMBER_TEXTS,
  TEXT_TARGETS,
} from '../../engine/memory/bindings/parse/csv.ts';
import {
  CLASS_LABELS,
  IGNORED_LABELS,
  NUMBER_LABELS,
} from '../../engine/memory/bindings/parse/libsvm.ts';
import { BLANKS, COLONS, MATRIX_MARKET } from '../../engine/memory/bindings/parse/ratings.ts';
import { createOutputAllocator } from './thread.ts';
import { parseTextIdRatings } from './ids.ts';
import { runText } from './text.ts';

const { columnsMax: indexMax, countMax } = limits;

/** The codes of these options in the kernels' arguments `labelling`, `numeric` and `head`. */
const labellings = { class: CLASS_LABELS, number: NUMBER_LABELS, none: IGNORED_LABELS };
const targets = { texts: TEXT_TARGETS, numbers: NUMBER_TARGETS, 'number-texts': NUMBER_TEXTS };
const heads = { none: 0, label: LABEL, terms: TERMS };

function runLibsvm(lines: LineBatch, rules: LibsvmRules) {
  const bytes = lines.end - lines.begin;
  const allocate = createOutputAllocator(lines.thread);
  // A row takes at least a digit and a line feed, and only the last row can extend past the chunk.
  const rowsMax = Math.min(bytes >> 1, (lines.task.source.chunkBytes >> 1) + 1);
  // A column with an offset has an entry in every row, even if the line lacks it.
  const entries = (bytes >> 2) + rowsMax * rules.shifted;
  const entriesMax = Math.min(entries, Math.max(bytes, limits.lineBytesMax) >> 2);
  const rows = allocateSparseRows(allocate, rowsMax, entriesMax);
  const groups = rules.queries ? allocate(rowsMax * 8) : 0;
  const args = { indexMax, labelling: labellings[rules.labels], queries: groups };
  const exact = rules.labels === 'number' ? allocate(rowsMax * 8) : 0;
  const output = { ...rows, groups, exact };
  return runKernel(lines, 'parse_libsvm', { ...rules, ...output, ...args }) && output;
}

/** Entries left to read, according to the file's size line. */
const countRemainingEntries = ({ done }: LineBatch, { promised }: CsvRules | TripleRules) =>
  promised - (done.rows - done.mirrored);

/** Narrows rows of `width` floats to the picked columns, in place. Returns true if all their values fit a byte. */
function pickColumns(
  cells: Float32Array,
  width: number,
  picked: Int32Array,
  stride: number,
): boolean {
  let end = 0;
  for (let from = 0; from < cells.length; from += width, end += stride) {
    for (let i = 0; i < picked.length; i++) cells[end + i] = cells[from + picked[i]!]!;
    for (let i = picked.length; i < stride; i++) cells[end + i] = 0;
  }
  for (let i = 0; i < end; i++) if (cells[i] !== (cells[i]! & 255)) return false;
  return true;
}

function runCsv(lines: LineBatch, { picked, ...rules }: CsvRules): KernelOutput | undefined {
  if (picked === undefined) return runWholeRows(lines, rules);
  const { thread } = lines;
  const keep = picked.at(-1)! + 1;
  const stride = Math.ceil(keep / 4) * 4;
  const output = runWholeRows(lines, { ...rules, keep, stride });
  if (output === undefined) return undefined;
  const first = output.value / 4;
  const cells = thread.arena.f32.subarray(first, first + readKernelState(thread).rows * stride);
  setBytesOnly(thread, pickColumns(cells, stride, picked, rules.stride));
  return output;
}

function runWholeRows(lines: LineBatch, rules: CsvRules) {
  const { thread, task, begin, end } = lines;
  const allocate = createOutputAllocator(thread);
  // Space for all rows that fit into the text, and for an incomplete row, which is refused.
  const rowsFor = (bytes: number) => Math.floor(bytes / (2 * rules.fields));
  const capacity = Math.min(rowsFor(end - begin) + 1, rowsFor(task.source.chunkBytes) + 2);
  const rowsMax = Math.min(capacity, countRemainingEntries(lines, rules));
  const [target, x] = [allocate(rowsMax * 4), allocate(rowsMax * rules.stride * 4)];
  const exact = rules.targets === 'numbers' && rules.labelColumn >= 0 ? allocate(rowsMax * 8) : 0;
  const args = {
    columns: rules.fields,
    numeric: targets[rules.targets],
    rowsMax,
    target,
    x,
    exact,
  };
  return runKernel(lines, 'parse_csv', { ...rules, ...args }) && { target, value: x, exact };
}

function encodeSeparator({ strict, separator }: TripleRules): number {
  if (strict) return MATRIX_MARKET;
  return separator === undefined ? 0 : separator === 'blanks' ? BLANKS : COLONS;
}

function runTriples(lines: LineBatch, rules: TripleRules) {
  const { thread, task, begin, end, done } = lines;
  const allocate = createOutputAllocator(thread);
  const capacity = Math.min(((end - begin) >> 2) + 1, (task.source.chunkBytes >> 2) + 2);
  const entriesMax = Math.min(capacity, countRemainingEntries(lines, rules));
  const size = (rules.mirror === undefined ? 4 : 8) * entriesMax;
  const [user, item, value] = [allocate(size), allocate(size), allocate(size)];
  const after = rules.ordered === undefined ? -1 : Math.max(rules.ordered, done.last);
  const args = { separator: encodeSeparator(rules), countMax: rules.counts ? countMax : 0, after };
  const all = { ...rules, ...args, entriesMax, user, item, value };
  return (
    runKernel(lines, 'parse_ratings', all, rules.labels) && { target: user, index: item, value }
  );
}

function runBags(lines: LineBatch, rules: BagRules) {
  const bytes = lines.end - lines.begin;
  // A row takes at least a line feed, and only the last row can extend past the chunk.
  const rowsMax = Math.min(bytes, lines.task.source.chunkBytes + 1);
  const rows = allocateSparseRows(createOutputAllocator(lines.thread), rowsMax, bytes >> 2);
  const args = { head: heads[rules.head], indexMax, countMax };
  return runKernel(lines, 'parse_bags', { ...rules, ...rows, ...args }) && rows;
}

/** Parsers by the kind of the rules. Tables have a file of their own, table.ts. */
const parsers = {
  libsvm: runLibsvm,
  csv: runCsv,
  triples: runTriples,
  named: parseTextIdRatings,
  text: runText,
  bags: runBags,
};

export function runParser(lines: LineBatch, rules: ParseRules & { kind: keyof typeof parsers }) {
  return (parsers[rules.kind] as (lines: LineBatch, rules: ParseRules) => KernelOutput | undefined)(
    lines,
    rules,
  );
}
