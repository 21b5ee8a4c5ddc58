// Column names that other tools have sanitized are matched, if the match is unambiguous.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findRewritten, isRewritten } from '../../src/data/table/rewritten-names.ts';

test('a sanitized name may only drop punctuation or replace it with underscores', () => {
  for (const [written, name] of [
    ['city_name', 'city name'],
    ['price__CHF_', 'price [CHF]'],
    ['priceCHF', 'price [CHF]'],
    ['price_CHF', 'price [CHF]'],
    ['age_<_30', 'age < 30'],
    ['größe_m', 'größe/m'],
  ] as const) {
    assert.ok(isRewritten(written, name), `${written}, ${name}`);
  }
  for (const [written, name] of [
    ['x<5', 'x>5'],
    ['city_name', 'cityname'],
    ['city', 'city 2'],
    ['city_2', 'city'],
    ['City_name', 'city name'],
    ['', 'a'],
  ] as const) {
    assert.not(isRewritten(written, name), `${written}, ${name}`);
  }
  // Time grows with the names alone.
  assert.not(isRewritten(`${'_'.repeat(20_000)}x`, '_ '.repeat(20_000)));
});

test('a sanitized name must match exactly one column', () => {
  assert.equal(findRewritten(['a_b', 'c'], ['c', 'a b'], [-1, 0]), { positions: [1, 0] });
  assert.equal(findRewritten(['a_b', 'd'], ['c', 'a b'], [-1, -1]), { positions: [1, -1] });
  const findWarning = (columns: string[], names: string[]) =>
    findRewritten(
      columns,
      names,
      columns.map(() => -1),
    ).warning ?? '';
  assert.match(findWarning(['a_b'], ['a b', 'a-b']), /"a_b", which may be "a b" or "a-b"/);
  assert.match(findWarning(['a_b', 'ab'], ['a b']), /needs "a_b" or "ab", which may be "a b"/);
});

test.run();
