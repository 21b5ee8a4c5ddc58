// One parser per line format. Each reserves scratch for the worst-case output of a chunk and calls its kernel. It
// returns the addresses of the output, or undefined after a violation.
import { limits } from '../../base/limits.ts';
import { runKernel, sparseRows, type Lines, type Output } from './kernel.ts';
import type { BagRules, CsvRules, LibsvmRules, Rules, TripleRules } from './rules.ts';
import type { Labelling } from '../../engine/dataset/dataset.ts';
import { outputs } from './thread.ts';
import { runNamed } from './ids.ts';
import { runText } from './text.ts';

const { columnsMax: indexMax, countMax } = limits;

/** Kernels take these options as indices into the lists, in their arguments `labelling`, `numeric` and `head`. */
const LABELLINGS: readonly Labelling[] = ['class', 'number', 'none'];
const TARGETS = ['texts', 'numbers', 'number-texts'];
const HEADS = ['none', 'label', 'terms'];

function runLibsvm(lines: Lines, rules: LibsvmRules) {
  const bytes = lines.end - lines.begin;
  const place = outputs(lines.thread);
  // A row takes at least a digit and a line feed, and only the last row can extend past the chunk.
  const rowsMax = Math.min(bytes >> 1, (lines.task.source.chunkBytes >> 1) + 1);
  // A column with an offset has an entry in every row, even if the line lacks it.
  const entries = (bytes >> 2) + rowsMax * rules.shifted;
  const entriesMax = Math.min(entries, Math.max(bytes, limits.lineBytesMax) >> 2);
  const rows = sparseRows(place, rowsMax, entriesMax);
  const groups = rules.queries ? place(rowsMax * 8) : 0;
  const own = { indexMax, labelling: LABELLINGS.indexOf(rules.labels), queries: groups };
  const exact = rules.labels === 'number' ? place(rowsMax * 8) : 0;
  const output = { ...rows, groups, exact };
  return runKernel(lines, 'parse_libsvm', { ...rules, ...output, ...own }) && output;
}

/** Number of entries left to read, according to the file's size line. */
const stillPromised = ({ done }: Lines, { promised }: CsvRules | TripleRules) =>
  promised - (done.rows - done.mirrored);

function runCsv(lines: Lines, rules: CsvRules) {
  const { thread, task, begin, end } = lines;
  const place = outputs(thread);
  // Room for all rows that fit into the text, and for an incomplete row, which is refused.
  const rowsIn = (bytes: number) => Math.floor(bytes / (2 * rules.fields));
  const room = Math.min(rowsIn(end - begin) + 1, rowsIn(task.source.chunkBytes) + 2);
  const rowsMax = Math.min(room, stillPromised(lines, rules));
  const [target, x] = [place(rowsMax * 4), place(rowsMax * rules.stride * 4)];
  const exact = rules.targets === 'numbers' && rules.labelColumn >= 0 ? place(rowsMax * 8) : 0;
  const own = {
    columns: rules.fields,
    numeric: TARGETS.indexOf(rules.targets),
    rowsMax,
    target,
    x,
    exact,
  };
  return runKernel(lines, 'parse_csv', { ...rules, ...own }) && { target, value: x, exact };
}

/** Separators, numbered as in assembly/parse/ratings.ts. */
function separatorOf({ strict, separator }: TripleRules): number {
  if (strict) return 1;
  return separator === undefined ? 0 : separator === 'blanks' ? 2 : 3;
}

function runTriples(lines: Lines, rules: TripleRules) {
  const { thread, task, begin, end, done } = lines;
  const place = outputs(thread);
  const room = Math.min(((end - begin) >> 2) + 1, (task.source.chunkBytes >> 2) + 2);
  const entriesMax = Math.min(room, stillPromised(lines, rules));
  const size = (rules.mirror === undefined ? 4 : 8) * entriesMax;
  const [user, item, value] = [place(size), place(size), place(size)];
  const after = rules.ordered === undefined ? -1 : Math.max(rules.ordered, done.last);
  const own = { separator: separatorOf(rules), countMax: rules.counts ? countMax : 0, after };
  const all = { ...rules, ...own, entriesMax, user, item, value };
  return (
    runKernel(lines, 'parse_ratings', all, rules.labels) && { target: user, index: item, value }
  );
}

function runBags(lines: Lines, rules: BagRules) {
  const bytes = lines.end - lines.begin;
  // A row takes at least a line feed, and only the last row can extend past the chunk.
  const rowsMax = Math.min(bytes, lines.task.source.chunkBytes + 1);
  const rows = sparseRows(outputs(lines.thread), rowsMax, bytes >> 2);
  const own = { head: HEADS.indexOf(rules.head), indexMax, countMax };
  return runKernel(lines, 'parse_bags', { ...rules, ...rows, ...own }) && rows;
}

/** Parsers by the kind of the rules. Tables have a file of their own, table.ts. */
const parsers = {
  libsvm: runLibsvm,
  csv: runCsv,
  triples: runTriples,
  named: runNamed,
  text: runText,
  bags: runBags,
};

export function runParser(lines: Lines, rules: Rules & { kind: keyof typeof parsers }) {
  return (parsers[rules.kind] as (lines: Lines, rules: Rules) => Output | undefined)(lines, rules);
}
