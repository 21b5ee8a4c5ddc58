// Symmetric Matrix Market files store one triangle, and are expanded to the full matrix.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { put, loadPlainRatings, loadPlainSamples, withChunks } from '../helpers/loading.ts';
import { CHUNKS, closeHosts, host } from '../helpers/ways.ts';

test.after(closeHosts);

const SIZE = 23;
type Matrix = readonly (readonly number[])[];

/** A symmetric matrix (sign 1), or one whose upper half is the negative of the lower. */
function createMatrix(sign: 1 | -1): Matrix {
  const prng = createPrng(7);
  const lower = Array.from({ length: SIZE }, (_, r) =>
    Array.from({ length: r + 1 }, (_, c) => (c === r && sign < 0 ? 0 : prng.below(4))),
  );
  const cell = (r: number, c: number) => (c <= r ? lower[r]![c]! : sign * lower[c]![r]!);
  return lower.map((_, r) => lower.map((_, c) => cell(r, c)));
}

const banner = (words: string) => `%%MatrixMarket matrix ${words}\n% made by a test\n`;
const indices = Array.from({ length: SIZE }, (_, i) => i);

function coordinate(matrix: Matrix, field: string, symmetry: string, half: boolean): string {
  const entries = indices.flatMap((c) =>
    indices.flatMap((r) => {
      const value = matrix[r]![c]!;
      if (value === 0 || (half && r < c)) return [];
      return [`${r + 1} ${c + 1}${field === 'pattern' ? '' : ` ${value}`}`];
    }),
  );
  const size = `${SIZE} ${SIZE} ${entries.length}`;
  return banner(`coordinate ${field} ${symmetry}`) + [size, ...entries, ''].join('\n');
}

function array(matrix: Matrix, symmetry: string): string {
  const skip = symmetry === 'skew-symmetric' ? 1 : 0;
  const values = indices.flatMap((c) => {
    return indices.filter((r) => symmetry === 'general' || r >= c + skip).map((r) => matrix[r]![c]);
  });
  return `${banner(`array real ${symmetry}`)}${SIZE} ${SIZE}\n${values.join('\n')}\n`;
}

const labels = `${banner('array integer general')}${SIZE} 1\n${indices.map((i) => i % 2).join('\n')}\n`;

for (const [symmetry, sign] of [
  ['symmetric', 1],
  ['skew-symmetric', -1],
] as const) {
  const matrix = createMatrix(sign);
  for (const [layout, half, whole] of [
    [
      'coordinate',
      coordinate(matrix, 'integer', symmetry, true),
      coordinate(matrix, 'real', 'general', false),
    ],
    ['array', array(matrix, symmetry), array(matrix, 'general')],
  ] as const) {
    test(`${layout} ${symmetry} expands to the full matrix`, async () => {
      for (const chunkBytes of CHUNKS) {
        const small = withChunks(host(), chunkBytes);
        const load = (text: string) =>
          loadPlainSamples(small, [put(small, text), put(small, labels)]);
        const [wanted, got] = [await load(whole), await load(half)];
        assert.equal(got.data, wanted.data);
        assert.equal([got.rows, got.columns, got.nonzeros], [SIZE, SIZE, wanted.nonzeros]);
        const like = { ...wanted, columns: 9 };
        const few = (text: string) =>
          loadPlainSamples(small, [put(small, text), put(small, labels)], { like });
        assert.equal((await few(half)).data, (await few(whole)).data);
      }
    });
  }
}

test('symmetric ratings and patterns mirror their off-diagonal entries', async () => {
  const matrix = createMatrix(1);
  for (const field of ['real', 'pattern']) {
    const load = async (text: string) => {
      const { data, ...facts } = await loadPlainRatings(host(), [put(host(), text)]);
      const { count, mean, users, items } = facts;
      return { count, users, items, mean: mean.toFixed(6), data: data.map(String).sort() };
    };
    const half = await load(coordinate(matrix, field, 'symmetric', true));
    assert.equal(half, await load(coordinate(matrix, field, 'general', false)));
  }
});

test('the unsigned-integer field type is accepted', async () => {
  const text = coordinate(createMatrix(1), 'unsigned-integer', 'general', false);
  const paths = [put(host(), text), put(host(), labels)];
  assert.is((await loadPlainSamples(host(), paths)).rows, SIZE);
});

test.run();
