// The head of a Matrix Market file (NIST): banner, comments, size line.
//
//   %%MatrixMarket matrix coordinate real general
//   % comments
//   rows columns entries
import { limits } from '../../base/limits.ts';
import type { MtxShape } from './shapes.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import { headError, readHeadLines, dataStartAfter, type FileHead, type HeadLine } from './head.ts';

/** Bytes of the shortest entry: `1 1` or `1`, and a line feed. */
const COORDINATE_BYTES = 4;
const VALUE_BYTES = 2;
/**
 * The probe rejects a file whose declared entries exceed what its size can hold by more than this number. A smaller
 * shortfall is found during parsing, and reported with its position.
 */
const MISSING_MAX = 1 << 16;
/** Limits the rows that a sparse matrix may declare: rows ≤ `limits.emptyRowsMax` + `EMPTY_SHARE` × entries. */
const EMPTY_SHARE = 16;

const FIELDS = ['real', 'double', 'integer', 'unsigned-integer', 'pattern'];
const MIRRORS = new Map<string | undefined, 1 | -1 | undefined>([
  ['general', undefined],
  ['symmetric', 1],
  ['skew-symmetric', -1],
]);

/** The 1-based column of the 0-based word `n` in a line. */
function wordColumn(text: string, n: number): number {
  const words = [...text.matchAll(/\S+/g)];
  return (words[n]?.index ?? text.trimEnd().length) + 1;
}

function readBanner(head: FileHead, line: HeadLine) {
  const words = line.text.trim().split(/\s+/);
  const [banner, object, layout, field = '', symmetry] = words.map((word) => word.toLowerCase());
  const headerError = (n: number, rule: string) =>
    headError(head, line, wordColumn(line.text, n), rule, quoteExcerpt(words[n] ?? ''));
  if (banner !== '%%matrixmarket')
    throw headerError(0, 'a Matrix Market file begins with %%MatrixMarket');
  if (object !== 'matrix') throw headerError(1, 'only a matrix is read');
  if (layout !== 'coordinate' && layout !== 'array')
    throw headerError(2, 'the layout is coordinate or array');
  const parts = 'save their real parts, or their absolute values';
  if (field === 'complex') throw headerError(3, `complex numbers are not supported; ${parts}`);
  if (!FIELDS.includes(field))
    throw headerError(3, 'the values are real, integer, unsigned-integer or pattern');
  if (symmetry === 'hermitian') throw headerError(4, `a hermitian matrix is complex; ${parts}`);
  if (!MIRRORS.has(symmetry))
    throw headerError(4, 'the matrix is general, symmetric or skew-symmetric');
  const pattern = field === 'pattern';
  if (layout === 'array' && pattern) throw headerError(3, 'an array has values');
  const mirror = MIRRORS.get(symmetry);
  if (pattern && mirror === -1) throw headerError(4, 'a pattern has no signs: it is symmetric');
  return { layout, pattern, ...(mirror !== undefined && { mirror }) } as const;
}

/** Number of values that an array file stores for a symmetric matrix: one triangle, without the diagonal if skew. */
const countTriangleEntries = (size: number, mirror: 1 | -1) => (size * (size + mirror)) / 2;

/** If `text` is not a valid size, describes the valid range. `areEntries`: it counts entries, not rows or columns. */
export function describeValidRange(text: string, areEntries: boolean): string | undefined {
  const [min, max] = areEntries ? [0, 2 ** 31 - 2] : [1, limits.columnsMax];
  const isValid = /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
  return isValid ? undefined : `an integer from ${min} to ${max}`;
}

/** Builds the shape from a size line. Rejects a file that is too small for those sizes before memory is allocated. */
export function createSizedShape(
  head: FileHead,
  size: HeadLine,
  sizes: Omit<MtxShape, 'sizeLine' | 'sizeText'>,
) {
  const { layout, rows, columns, entries } = sizes;
  const shape: MtxShape = { ...sizes, sizeLine: size.number, sizeText: size.text.trim() };
  const headerError = (rule: string) =>
    headError(head, size, 1, rule, quoteExcerpt(shape.sizeText));
  const entryBytes = layout === 'array' ? VALUE_BYTES : COORDINATE_BYTES;
  // The last line may lack its line feed.
  const maxEntries = Math.floor((head.bytes - size.next + 1) / entryBytes);
  if (entries > maxEntries + MISSING_MAX) {
    throw headerError(
      `the size line declares ${entries} entries, but the file only has room for ${maxEntries}`,
    );
  }
  const longer = head.purpose === 'ratings' ? Math.max(rows, columns) : rows;
  if (layout !== 'array' && longer > limits.emptyRowsMax + EMPTY_SHARE * entries) {
    const rule = `the size line declares ${longer} ${longer === rows ? 'rows' : 'columns'}`;
    throw headerError(
      `${rule}, but at most ${entries} of them have an entry; number them consecutively`,
    );
  }
  return { ...dataStartAfter(head, size), shape };
}

/** Null when the head is too short to hold the size line. */
export function probeMtx(head: FileHead) {
  const [line] = readHeadLines(head, 1);
  const [size] = readHeadLines(head, 1, /^\s*(%.*)?$/);
  const banner = line && readBanner(head, line);
  if (banner === undefined || size === undefined) {
    if (!head.whole) return null;
    throw headError(head, line, 1, 'the size line is missing', 'the end of the file');
  }
  const { layout, mirror } = banner;
  const words = size.text.trim().split(/\s+/);
  const expected = layout === 'array' ? ['rows', 'columns'] : ['rows', 'columns', 'entries'];
  const form = `the size line is \`${expected.join(' ')}\``;
  const headerError = (n: number, rule: string, found = '') =>
    headError(head, size, wordColumn(size.text, n), rule, quoteExcerpt(found));
  for (const [n, name] of expected.entries()) {
    const range = describeValidRange(words[n] ?? '', name === 'entries');
    if (range !== undefined) throw headerError(n, `${form}; ${name} must be ${range}`, words[n]);
  }
  if (words.length > expected.length) throw headerError(expected.length, form, size.text);
  const [rows = 0, columns = 0, promised = rows * columns] = words.map(Number);
  if (mirror !== undefined && rows !== columns) {
    const rule = 'a symmetric matrix has as many rows as columns';
    throw headError(head, size, 1, rule, quoteExcerpt(size.text.trim()));
  }
  const entries =
    layout === 'array' && mirror !== undefined ? countTriangleEntries(rows, mirror) : promised;
  return createSizedShape(head, size, { kind: 'mtx', ...banner, rows, columns, entries });
}
