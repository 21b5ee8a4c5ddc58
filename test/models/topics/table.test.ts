// Topics in a terminal.
import type { TopicRow } from '../../../src/models/core/predict/listings.ts';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { buildTopicRows } from '../../../src/models/topics/shared/report/report.ts';
import { loadTopics } from '../../../src/models/topics/shared/arena-topics.ts';
import { sparkline, formatTopicTable } from '../../../src/models/topics/shared/report/table.ts';
import { withHost } from '../../helpers/hosts.ts';
import { toWordTopics, placeCorpus, plantedModel, toDocTopics } from '../../helpers/topics.ts';

const row = (topic: number, words: string, overTime?: readonly number[]): TopicRow => ({
  topic,
  share: 0.0812 / (topic + 1),
  words: words.split(' '),
  ...(overTime !== undefined && { overTime }),
});

test('sparkline: scales to the maximum, and leaves empty periods blank', () => {
  assert.is(sparkline([0, 1, 2, 7, NaN, 3.5]), '▁▂▃█ ▅');
  assert.is(sparkline([0, 0]), '▁▁');
  assert.is(sparkline([]), '');
});

test('table: shows topic numbers, proportions, and as many words as fit', () => {
  const text = formatTopicTable([row(0, 'war peace nations'), row(11, 'labor wages men strike')], {
    width: 32,
  });
  assert.is(
    text,
    [
      '       share  words', //
      '   0    8.1%  war peace nations',
      '  11    0.7%  labor wages men',
      '',
    ].join('\n'),
  );
});

test('table: a one-year timeline is labeled with months', () => {
  const rows = [row(3, 'gold', new Array<number>(20).fill(1))];
  const [head = ''] = formatTopicTable(rows, { width: 90, years: [2022, 2022 + 19 / 12] }).split(
    '\n',
  );
  assert.match(head, /share {2}2022-01 ─+ 2023-08 {2}words/);
});

test('table: a longer timeline is labeled with years', () => {
  const times = [0, 0.1, 0.2, 0.4, NaN, 0, 0, 0, 0, 0, 0.1, 0.1];
  const rows = [row(3, 'gold silver', times)];
  assert.is(
    formatTopicTable(rows, { width: 60, years: [1790, 1900] }),
    ['      share  1790 ── 1900  words', '  3    2.0%  ▁▃▅█ ▁▁▁▁▁▃▃  gold silver', ''].join('\n'),
  );
  const narrow = formatTopicTable([row(3, 'gold', [1, 2])], { width: 60, years: [1790, 1800] });
  assert.is(narrow.split('\n')[0], '      share  17  words', 'years are cut where they do not fit');
  assert.is(formatTopicTable([], { width: 60 }), '      share  words\n');
  assert.is(formatTopicTable([], { width: 60, wordsHeading: 'columns' }), '      share  columns\n');
});

test('table: lines fit the width, but keep at least one word', () => {
  const rows = [row(1, 'a-rather-long-word another third fourth', [1, 2, 3])];
  for (const width of [20, 40, 60, 80]) {
    const [, line = ''] = formatTopicTable(rows, { width, years: [1, 3] }).split('\n');
    assert.ok([...line].length <= Math.max(width, 36), `${width}: ${line}`);
    assert.match(line, 'a-rather-long-word');
  }
});

test('report: lists the largest topics, with a timeline if documents have dates', async () => {
  await withHost(1, async (host) => {
    const model = plantedModel(3);
    const placed = loadTopics(host, model);
    const documents = toDocTopics([[[0, 9]], [[1, 9]], [[2, 9]], [[2, 9]]]);
    const vocabulary = Array.from({ length: 15 }, (_, w) => `w${w}`);
    const rows = documents.starts.subarray(1);
    const plain = placeCorpus(
      host.arena,
      [...rows].map(() => [[0, 1] as const]),
      15,
    );
    const undated = await buildTopicRows(host, { placed, documents, data: plain });
    assert.is(undated.years, undefined);
    assert.is(undated.rows[0]?.overTime, undefined);
    assert.is(undated.rows[0]?.words[0], `word ${5 * undated.rows[0]!.topic}`);
    const dates = Float64Array.of(1805, 1805, 1825, NaN);
    const dated = await buildTopicRows(host, {
      placed,
      documents,
      data: { ...plain, vocabulary, dates },
    });
    assert.equal(dated.years, [1805, 1825]);
    const second = dated.rows.find(({ topic }) => topic === 1)!;
    assert.equal(second.words.slice(0, 3), ['w5', 'w6', 'w7']);
    const [first = 0, none = 0] = second.overTime!;
    const last = second.overTime?.at(-1) ?? 0;
    assert.ok(Math.abs(first - (9.1 + 0.1) / 9.3 / 2) < 1e-9, `${first}`);
    assert.ok(isNaN(none), 'no documents in 1806');
    assert.ok(Math.abs(last - 0.1 / 9.3) < 1e-9);
    const shares = dated.rows.map(({ share }) => share);
    assert.equal(
      shares,
      [...shares].sort((a, b) => b - a),
    );
  });
});

test('report: omits rare words unless ranking by weight, like the details and the page', async () => {
  await withHost(1, async (host) => {
    // Among 200,000 tokens a word needs 10 occurrences. Word 2 has 3, all in the largest topic.
    const counts = [
      [100_000, 100_000],
      [20, 20],
      [3, 0],
    ];
    const placed = loadTopics(host, toWordTopics(counts, [0.1, 0.1], 0.01));
    const data = placeCorpus(host.arena, [[[0, 1]]], 3);
    const trained = { placed, documents: toDocTopics([[[0, 1]]]), data };
    const hasRareWord = async (lambda: number) => {
      const { rows } = await buildTopicRows(host, trained, { show: 1, words: 3, lambda });
      return rows[0]!.words.includes('word 2');
    };
    assert.is(await hasRareWord(1), true, 'weight');
    assert.is(await hasRareWord(0), false, 'lift');
    assert.is(await hasRareWord(0.6), false, 'relevance');
  });
});

test.run();
