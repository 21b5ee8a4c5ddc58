// Values that other programs and packages write mean what they mean there.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { parseHours } from '../../src/data/cells/times.ts';
import { close, KMeans, readTable, Ridge } from '../../src/index.ts';
import { withFolder } from '../helpers/command.ts';

test.after(close);

const prng = createPrng(11);
const durations = upTo(120).map(() => (prng.uint32() % 200_000) - 100_000);

const clock = (minutes: number) =>
  `${Math.floor(minutes / 60)}:${`${minutes % 60}`.padStart(2, '0')}:00`;
const floored = (minutes: number) =>
  [Math.floor(minutes / 1440), clock(((minutes % 1440) + 1440) % 1440)] as const;

/** How each program writes a number of minutes. */
const writers = {
  python: (minutes: number) => floored(minutes).join(' days, '),
  pandas: (minutes: number) => floored(minutes).join(minutes < 0 ? ' days +' : ' days '),
  postgres: (minutes: number) =>
    `${Math.trunc(minutes / 1440)} days ${minutes < 0 ? '-' : ''}${clock(Math.abs(minutes % 1440))}`,
  go: (minutes: number) =>
    `${minutes < 0 ? '-' : ''}${Math.floor(Math.abs(minutes) / 60)}h${Math.abs(minutes % 60)}m0s`,
  java: (minutes: number) => `PT${Math.trunc(minutes / 60)}H${minutes % 60}M`,
};

async function assertLearnsMinutes(rows, cells: readonly unknown[]) {
  const model = await new Ridge({ alpha: 1e-9, threads: 1 }).fit(rows, 'minutes');
  const predicted = [await model.predict(rows), cells.map((span) => model.predictOne({ span }))];
  for (const values of predicted)
    assert.ok(values.every((value, i) => Math.abs(value - durations[i]) < 1));
}

for (const [name, write] of Object.entries(writers)) {
  test(`durations of both signs, as ${name} writes them`, () =>
    withFolder(async (folder) => {
      const [texts, path] = [durations.map(write), join(folder, 'spans.csv')];
      texts.forEach((text, i) =>
        assert.ok(Math.abs(60 * parseHours(text, false) - durations[i]) < 1e-6, text),
      );
      writeFileSync(
        path,
        ['span,minutes', ...texts.map((text, i) => `"${text}",${durations[i]}`)].join('\n'),
      );
      await assertLearnsMinutes(await readTable(path), texts);
    }));
}

test('a range is no duration', () => {
  assert.ok(
    ['1h-2h', '1 day - 2 days', '--1h'].every((text) => Number.isNaN(parseHours(text, false))),
  );
});

test('an interval of pg has a sign in each part, and months of 30 days', async () => {
  class PostgresInterval {
    constructor(minutes: number) {
      const months = Math.round(minutes / 43_200);
      const rest = minutes - 43_200 * months;
      Object.assign(this, { months, days: Math.trunc(rest / 1440), minutes: rest % 1440 });
    }
  }
  const spans = durations.map((minutes) => new PostgresInterval(minutes));
  await assertLearnsMinutes(
    spans.map((span, i) => ({ span, minutes: durations[i] })),
    spans,
  );
});

test('a flat matrix that is not stored row after row is refused', async () => {
  const matrix = { data: Float64Array.of(0, 1, 2, 10, 11, 12), shape: [3, 2] };
  const fit = (layout: object) =>
    new KMeans({ nClusters: 1, threads: 1 }).fit({ ...matrix, ...layout }).then(
      () => 'fitted',
      ({ message }) => message,
    );
  assert.match(await fit({ fortranOrder: true }), /row after row.*fortranOrder/);
  assert.match(await fit({ stride: [1, 3], offset: 0 }), /row after row.*stride 1, 3/);
  assert.is(await fit({ stride: [2, 1], offset: 0, fortranOrder: false }), 'fitted');
});

test.run();
