// The most frequent values of a column are those of a plain count, on any number of hosts and in any number of passes.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countOccurrences, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { probeFiles } from '../../src/data/load/files.ts';
import { withSession, type Session } from '../../src/data/load/session.ts';
import type { Probes } from '../../src/data/probe/shapes.ts';
import { decodeCounts, findFrequentValues } from '../../src/data/table/frequent-values.ts';
import { inferTable } from '../../src/data/table/infer-types.ts';
import { admitManyCategories } from '../../src/data/table/many-categories.ts';
import { markGroupColumn } from '../../src/data/table/profile.ts';
import { withLimits } from '../helpers/filled-model.ts';
import { put, withChunks } from '../helpers/loading.ts';
import { closeShares, getTestHost } from '../helpers/shares.ts';
import { fakeWorlds, type WorldsOptions } from '../helpers/worlds.ts';

test.after(closeShares);

const prng = createPrng(1);
// The last two prefixes sort differently as UTF-8 and as strings.
const prefixes = ['xa', 'xé', 'x😀', 'x\ue000'];
const cells = upTo(12_000).map(
  () => `${prefixes[prng.below(4)]}_${prng.below(1 + prng.below(3000))}`,
);
const path = put(
  getTestHost(),
  `item,x,y\n${cells.map((cell, i) => `${cell},${i % 7},${i % 2}\n`).join('')}`,
);
const ranked = [...countOccurrences(cells)].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1));

type Table = Awaited<ReturnType<typeof inferTable>>;

const onHosts = <T>(
  hosts: number,
  body: (session: Session, probes: Probes, table: Table) => Promise<T>,
  options?: WorldsOptions,
) =>
  Promise.all(
    fakeWorlds(hosts, options).map((world) =>
      withSession(
        { ...withChunks(getTestHost(world.rank), 40_000), world },
        {},
        async (session) => {
          const probes = await probeFiles(session, [path], { purpose: 'samples' });
          return body(session, probes, await inferTable(session, probes, {}));
        },
      ),
    ),
  );

/** Statistics that claim more values than the memory holds at once. */
const huge = { rows: 1e9, others: 1e9, distinctEstimate: 3e7 };

for (const hosts of [1, 3]) {
  test(`frequent values: counts and ties are exact, in one pass and in several (${hosts} hosts)`, () =>
    onHosts(hosts, async (session, probes, table) => {
      for (const [limit, size] of [
        [1, {}],
        [4000, {}],
        [9000, {}],
        [700, huge],
      ] as const) {
        let passes = 0;
        const observer = { onParsed: () => void passes++, deferCleanup() {} };
        const columns = [{ ...table.columns[0]!, ...size }];
        const found = await findFrequentValues({ ...session, observer }, probes, {
          columns,
          limit,
          codes: [],
        });
        assert.is(found.get(0)!.distinct, ranked.length);
        const { values, readCounts } = found.get(0)!;
        assert.equal([...readCounts()], ranked.slice(0, limit));
        assert.equal(values, [...readCounts().keys()]);
        assert.is(passes > 1, size === huge);
      }
    }).then(() => undefined));
}

test('frequent values: invalid bytes that decode to the same text are one value', () => {
  const lines = Buffer.from('a\xff\nb\na\xfe\n', 'latin1');
  const { values, readCounts } = decodeCounts({ size: 3, lines, counts: Uint32Array.of(5, 3, 2) });
  assert.equal(
    [values, [...readCounts().values()]],
    [
      ['a\ufffd', 'b'],
      [7, 3],
    ],
  );
});

test('frequent values: a host of four receives less than one copy of the distinct values', async () => {
  let received = 0;
  const [bytes] = await onHosts(
    4,
    async (session, probes, { columns }) => {
      const before = received;
      await findFrequentValues(session, probes, {
        columns: columns.slice(0, 1),
        limit: 1000,
        codes: [],
      });
      return received - before;
    },
    { onMessage: (_, to, length) => (received += to === 0 ? length : 0) },
  );
  assert.ok(bytes! < Buffer.byteLength(ranked.map(([text]) => text).join()), String(bytes));
});

test('frequent values: an estimate of millions rules a column out only for an old checkpoint', async () => {
  await onHosts(1, async (session, probes, table) => {
    const columns = table.columns.with(0, { ...table.columns[0]!, ...huge, distinctEstimate: 3e6 });
    for (const distinctValuesMax of [undefined, 2 ** 21]) {
      const types = new Map(table.judged);
      await admitManyCategories(session, probes, {
        ...table,
        profiled: columns,
        types,
        distinctValuesMax,
      });
      assert.is(types.get(0)!.kind, distinctValuesMax ? 'out' : 'category');
    }
  });
});

/** No batch has a thousand values of a column. Later products have more rows. */
const sorted = put(
  getTestHost(),
  `product,day,y\n${upTo(12_000)
    .map((row) => {
      const value = row < 6000 ? Math.floor(row / 6) : 1000 + Math.floor((row - 6000) / 12);
      return `px_${value}x,${4 + (value % 15)} Nisan ${1900 + Math.floor(value / 15)},${row % 2}\n`;
    })
    .join('')}`,
);

/** Also counts the passes over the file. */
const inferSorted = (hosts: number, options: Parameters<typeof inferTable>[2]) =>
  Promise.all(
    fakeWorlds(hosts).map((world) =>
      withSession(
        { ...withChunks(getTestHost(world.rank), 40_000), world },
        {},
        async (session) => {
          let passes = 0;
          const observer = { onParsed: () => void passes++, deferCleanup() {} };
          const probed = await probeFiles(session, [sorted], { purpose: 'samples' });
          const probes = markGroupColumn(probed, options);
          return { ...(await inferTable({ ...session, observer }, probes, options)), passes };
        },
      ),
    ),
  );

test('a profile that lists all values of a column saves the pass that counts them', async () => {
  const [table] = await inferSorted(1, { manyCategories: true });
  const categories = upTo(1500).map((value) => `px_${value}x`);
  assert.equal(table!.judged.get(0), { kind: 'category', categories: categories.sort() });
  assert.is(table!.passes, 1);
});

for (const hosts of [1, 3]) {
  test(`a profile keeps few texts beyond the limit of categories, unless all are parsed (${hosts} hosts)`, () =>
    withLimits({ categoriesMax: 1100 }, async () => {
      const products = upTo(1500).map((value) => `px_${value}x`);
      const top = (count: number) =>
        [...products.slice(1000).sort(), ...products.slice(0, 1000).sort()].slice(0, count);
      for (const { columns, judged } of await inferSorted(hosts, {})) {
        assert.equal([...columns[0]!.texts.keys()], top(1000));
        assert.is(columns[0]!.distinct, 1500);
        assert.is(judged.get(1)!.kind, 'date');
        assert.is(columns[1]!.texts.size, 1500);
      }
      for (const { judged } of await inferSorted(hosts, { manyCategories: true }))
        assert.equal(judged.get(0), { kind: 'category', categories: top(1100).sort() });
    }));

  test(`a profile keeps few texts of the group column, and takes no pass for them (${hosts} hosts)`, async () => {
    for (const { columns, passes } of await inferSorted(hosts, { group: 'day' })) {
      assert.equal([columns[0]!.texts.size, columns[1]!.texts.size], [1500, 1000]);
      assert.is(passes, 1);
    }
  });
}

test('samples of a column with many texts are those of one host, on every host', async () => {
  const list = (hosts: number) =>
    onHosts(hosts, (_, __, { columns }) => Promise.resolve(columns[0]!.samples));
  const [expected] = await list(1);
  assert.ok(expected!.length > 64);
  assert.equal(await list(3), [expected, expected, expected]);
});

test.run();
