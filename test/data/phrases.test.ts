// Collocations are detected and merged into single tokens, in training and in new documents.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, LatentDirichletAllocation } from '../../src/index.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { joinPhrases } from '../../src/data/parse/segment-words.ts';

test.after(() => close());

test('phrases: bigrams merge left to right, across one space, ignoring case', () => {
  const join = (text: string) => joinPhrases(text, 'new york\nyork city\nça va');
  assert.is(join('New York City, a new york; new  york'), 'New-York City, a new-york; new  york');
  assert.is(join('news york new, york Ça va? york city'), 'news york new, york Ça-va? york-city');
  assert.is(join('old-new york, new'), 'old-new york, new');
});

const subjects = [
  ['market', 'bank', 'money', 'price'],
  ['river', 'bridge', 'harbour', 'boat'],
] as const;

/** Texts of two subjects; "interest rate" stands together, and only in those of the first. */
function texts(): string[] {
  const prng = createTestPrng(8);
  return Array.from({ length: 160 }, (_, i) => {
    const own: string[] = Array.from({ length: 12 }, () => subjects[i % 2]![prng.below(4)]!);
    if (i % 2 === 0) own.splice(prng.below(12), 0, i % 4 ? 'interest rate' : 'Interest rate');
    return own.join(' ');
  });
}

test('phrases: the API learns phrases and applies them to new documents', async () => {
  const model = await new LatentDirichletAllocation({
    nComponents: 2,
    maxIter: 40,
    docTopicPrior: 0.1,
    phrases: true,
  }).fit(texts());
  const found = new Set(model.topics.flatMap(({ words }) => words));
  assert.ok(found.has('interest-rate'), [...found].join());
  assert.equal([found.has('interest'), found.has('rate')], [false, false]);
  const [nothing = [], alone = [], both = []] = await model.transform([
    '',
    'interest',
    'interest rate',
  ]);
  assert.equal(alone, nothing, 'alone it is another word');
  const money = model.topics.find(({ words }) => words.includes('bank'))!.topic;
  assert.ok(both[money]! > 0.7, both.join());
});

test('phrases: lines, columns, compressed files and folders give the same objective', async () => {
  await withFolder(async (folder) => {
    const all = texts();
    const put = (name: string, text: string | Uint8Array) =>
      writeFileSync(join(folder, name), text);
    put('lines.txt', `${all.join('\n')}\n`);
    put('packed.txt.gz', gzipSync(`${all.join('\n')}\n`));
    put('table.csv', `name,text\n${all.map((text) => `interest rate,"${text}"`).join('\n')}\n`);
    mkdirSync(join(folder, 'files'));
    all.forEach((text, i) => put(`files/${100 + i}.txt`, text));
    const results = [];
    for (const data of ['lines.txt', 'packed.txt.gz', 'table.csv', 'files']) {
      const line = `train lda ${data} --phrases --n-components 2 --max-iter 3 --out ${data}.model --json`;
      const done = await perpetuum(line.split(' '), folder);
      assert.is(done.code, 0, done.err);
      results.push(lastEvent(done)['objective']);
    }
    assert.is(new Set(results).size, 1, results.join());
    const hosts =
      'launch --local 2 -- train lda lines.txt --phrases --n-components 2 --max-iter 3 --partitions 8 --json';
    const launched = await perpetuum(hosts.split(' '), folder);
    assert.match(launched.err, /160 documents, 9 words/);
    put('words.txt', 'bank\nrate\ninterest\n');
    const known =
      'train lda lines.txt --phrases --vocabulary words.txt --n-components 2 --max-iter 1';
    // 80 texts have both words, which the vocabulary does not have as one, beside some 240 times "bank".
    const counted = /3 words, (\d+) tokens/.exec((await perpetuum(known.split(' '), folder)).err);
    assert.ok(Number(counted?.[1]) > 320, counted?.[0]);
    put('counts.svm', '0 1:2 3:1\n0 2:1\n');
    const refused = await perpetuum('train lda counts.svm --phrases'.split(' '), folder);
    assert.is(refused.code, 2, refused.err);
    assert.match(refused.err, /--phrases needs raw text/);
  });
});

test.run();
