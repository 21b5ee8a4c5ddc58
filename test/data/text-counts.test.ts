// A table's categories do not depend on the threads that add up its chunks' texts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { addTextCounts, forEachText } from '../../src/data/parse/text-counts.ts';

const prng = createPrng(3);
const below = (limit: number) => prng.uint32() % limit;

function drawChunk() {
  const entries = upTo(below(12)).map(() => [
    ['', 'a', 'b c', 'é', '7'][below(5)],
    below(3),
    below(4),
  ]);
  const columnCounts = Int32Array.from(entries.flatMap(([, column, count]) => [column, count]));
  return { entries, texts: entries.map(([text]) => text).join('\n'), columnCounts };
}

/** For each column: its samples, and its counts in the order in which the texts first appear. */
const summarize = (entries) =>
  upTo(3).map((at) => {
    const own = entries.filter(([, column]) => column === at);
    const counts = new Map();
    for (const [text, , count] of own)
      if (count > 0) counts.set(text, (counts.get(text) ?? 0) + count);
    return { samples: own.filter(([, , count]) => count === 0), counts: [...counts] };
  });

test('merged chunks have the samples, counts and order of their parts', () => {
  for (let draw = 0; draw < 200; draw++) {
    const [parts, merged] = [upTo(below(5)).map(drawChunk), []];
    forEachText(addTextCounts({ kind: 'texts', parts }), (...entry) => merged.push(entry));
    const expected = summarize(parts.flatMap(({ entries }) => entries));
    assert.equal(summarize(merged), expected);
    assert.is(
      merged.length,
      expected.flatMap(({ samples, counts }) => [...samples, ...counts]).length,
    );
  }
});

test.run();
