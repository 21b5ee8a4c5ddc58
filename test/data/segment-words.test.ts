// Word segmentation for scripts without spaces is the same in lines, fields, files and tables.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadPlainCorpus } from '../helpers/corpus.ts';
import { put, loadPlainSamples, withChunks } from '../helpers/loading.ts';
import { closeHosts, host } from '../helpers/ways.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

const all: CorpusOptions = { stopWords: 'none', minDf: 1, minLength: 2 };
const texts = [
  '昨天的足球比赛，非常精彩',
  '我用Python写足球比赛',
  'サッカーの試合は面白い',
  'ทีมฟุตบอลชนะ',
  'plain words',
];
const words = {
  chinese: ['昨天', '足球', '比赛', '非常', '精彩', 'python'],
  japanese: ['サッカー', '試合', '面白い'],
  thai: ['ทีม', 'ฟุตบอล', 'ชนะ'],
  english: ['plain', 'words'],
};
const expected = Object.values(words).flat().toSorted();

test('text without spaces is segmented into words in every input format', async () => {
  const lines = put(host(), `${texts.join('\n')}\n`);
  const right = await loadPlainCorpus(host(), [lines], { ...all, format: 'text' });
  assert.equal([right.vocabulary, right.cut], [expected, true]);
  const small = await loadPlainCorpus(withChunks(host(), 40), [lines], { ...all, format: 'text' });
  assert.equal(small.data, right.data);
  const quoted = texts.map((text, i) => `"上海, 中国 ${i}","${text}"`).join('\n');
  const fields = await loadPlainCorpus(host(), [put(host(), `name,text\n${quoted}\n`)], {
    ...all,
    format: 'csv',
  });
  assert.equal([fields.data, fields.vocabulary], [right.data, right.vocabulary]);
  assert.is(fields.names[1], '上海, 中国 1', 'other fields stay');
  const folder = join(host().folder, 'documents');
  mkdirSync(folder);
  texts.forEach((text, i) => writeFileSync(join(folder, `${i}.txt`), text));
  const files = await loadPlainCorpus(host(), [folder], all);
  assert.equal([files.data, files.vocabulary, files.cut], [right.data, right.vocabulary, true]);
});

test('models saved without segmentation treat a run of letters as one word', async () => {
  const path = put(host(), `${texts[0]}\n`);
  const known = { words: 2, base: 0, classes: [], vocabulary: ['昨天的足球比赛', '足球'] };
  const old = await loadPlainCorpus(host(), [path], { format: 'text', like: known });
  const late = await loadPlainCorpus(host(), [path], {
    format: 'text',
    like: { ...known, cut: true },
  });
  assert.equal(
    [old.data[0]?.bag, late.data[0]?.bag],
    [
      [0, 1],
      [1, 1],
    ],
  );
  const english = await loadPlainCorpus(host(), [put(host(), 'one two\none two\n')], {
    ...all,
    format: 'text',
  });
  assert.not('cut' in english);
});

test('text columns of tables are segmented too', async () => {
  const rows = ['好吃的餐厅,好', '难吃的餐厅,坏', '好吃的菜餐厅,好', '难吃的菜餐厅,坏'];
  const path = put(host(), `评论,label\n${rows.join('\n')}\n`);
  const options = { label: 'label', table: { text: ['评论'] } };
  const { columnNames, classes, schema } = await loadPlainSamples(host(), [path], options);
  assert.equal(
    [columnNames, classes],
    [
      ['评论:好吃', '评论:餐厅'],
      ['坏', '好'],
    ],
  );
  const [feature] = schema?.features ?? [];
  assert.is(feature?.kind === 'words' && feature.cut, true);
});

test.run();
