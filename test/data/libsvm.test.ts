// libsvm files in practice: the same samples for all spellings of their lines, and the messages about them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { captureLoadError, put, loadPlainSamples, withChunks } from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

test.after(closeHosts);

type Entry = readonly [index: number, value: string];
type Line = { readonly label: string; readonly entries: readonly Entry[] };

/** Samples with indices from 1, some of them without an entry. */
function randomLines(seed: number, rows: number): Line[] {
  const prng = createPrng(seed);
  return Array.from({ length: rows }, (_, r) => {
    const indices = [1, 2, 3, 5, 8, 13, 21].filter(() => prng.below(3) > 0);
    const value = () => ['1', '0.5', '-2.25', '3e-1', '7'][prng.below(5)] ?? '';
    const entries = r % 9 === 4 ? [] : indices.map((index): Entry => [index, value()]);
    return { label: String(prng.below(3)), entries };
  });
}

const lines = randomLines(1, 80);
const join = (texts: readonly string[], end = '\n') => texts.map((text) => text + end).join('');
const pair = ([index, value]: Entry) => `${index}:${value}`;
const usual = ({ label, entries }: Line) => [label, ...entries.map(pair)].join(' ');
const plain = join(lines.map(usual));

async function load(text: string, options: SamplesOptions = {}) {
  const {
    blockRows: _,
    warnings,
    rowCounts,
    ...rest
  } = await loadPlainSamples(host(), [put(host(), text)], options);
  return { warnings, rowCounts, rest };
}

const forms: readonly (readonly [name: string, text: string, said: readonly RegExp[]])[] = [
  [
    'spaces after the colon',
    join(lines.map((line) => usual(line).replaceAll(':', ':  ') + '  ')),
    [],
  ],
  ['spaces before the colon', join(lines.map((line) => usual(line).replaceAll(':', ' :'))), []],
  [
    'tabs and trailing spaces',
    join(lines.map((line) => `${usual(line)} `.replaceAll(' ', '\t'))),
    [],
  ],
  ['CRLF line endings', join(lines.map(usual), '\r\n'), []],
  ['comments', `# made by hand\n${join(lines.map((line) => `${usual(line)} # 1:2 x`))}`, []],
  [
    'ranking query IDs',
    join(lines.map((line, r) => usual(line).replace(/^\S+/, `$& qid:${r >> 3}`))),
    [/^ignoring qid: entries \(ranking groups\)$/],
  ],
  [
    'indices in any order',
    join(lines.map(({ label, entries }) => usual({ label, entries: [...entries].reverse() }))),
    [/^sorted indices that were out of order in their line$/],
  ],
  ['a size header', `80 21 3\n${plain}`, [/:1: skipped the size line "80 21 3"$/]],
  ['labels as decimal numbers', plain.replace(/^\d/gm, '+$&.0'), []],
];

for (const [name, text, said] of forms) {
  test(`libsvm: loads the same samples with ${name}`, async () => {
    assert.is.not(text, plain);
    const [wanted, got] = [await load(plain), await load(text)];
    assert.equal(got.rest, wanted.rest);
    assert.equal(got.rowCounts.skipped, name === 'comments' ? { comment: 1 } : {});
    assert.is(got.warnings.length, said.length, got.warnings.join());
    said.forEach((words, i) => assert.match(got.warnings[i] ?? '', words));
    const numbers = await load(text, { labels: 'number' });
    assert.equal(numbers.rest, (await load(plain, { labels: 'number' })).rest);
    await everyWay(text, (at, path) =>
      loadPlainSamples(at, [path]).then(({ warnings: _, ...all }) => all),
    );
  });
}

test('libsvm: labels may be strings', async () => {
  const names = ['ham', 'spam', 'späm'];
  const text = join(
    lines.map((line) => usual({ ...line, label: names[Number(line.label)] ?? '' })),
  );
  const got = await load(text);
  assert.equal(got.rest.classes, names);
  assert.equal(
    got.rest.data.map(({ label }) => label),
    lines.map(({ label }) => names[Number(label)]),
  );
});

test('libsvm: unlabeled lines load for prediction, with a warning', async () => {
  const like = (await load(plain)).rest;
  const some = lines.filter(({ entries }) => entries.length > 0);
  const bare = join(some.map(({ entries }) => entries.map(pair).join(' ')));
  const spaced = bare.replaceAll(':', ' : ');
  const unknown = bare.replace(/^/gm, '? ').slice(0, -2);
  const labelled = await load(join(some.map(usual)), { like });
  for (const text of [bare, spaced, unknown]) {
    const got = await load(text, { like });
    assert.equal(
      got.rest.data,
      labelled.rest.data.map(({ values }) => ({ label: null, values })),
    );
    assert.equal(got.warnings, ['there are lines without a label']);
    const small = withChunks(host(), 7);
    const { code, message } = await captureLoadError(small, () =>
      loadPlainSamples(small, [put(small, text, 'x')]),
    );
    assert.match(`${code} ${message}`, /^ERR_DATA x:1:1: a line must start with its label/);
  }
  const gaps = await load(`${bare}\n`, { like });
  assert.match(gaps.warnings[1] ?? '', /^skipped empty lines; write an all-zero sample as 1:0/);
  const numbers = await load(bare, { like: { ...like, classes: [] }, labels: 'number' });
  assert.ok(numbers.rest.data.every(({ label }) => Number.isNaN(label)));
});

test('libsvm: the format is detected after many label-only lines', async () => {
  const zeros = '0\n'.repeat(50_000);
  const got = await load(`${zeros}1 3:1\n`);
  assert.equal([got.rest.format, got.rest.rows, got.rest.columns], ['libsvm', 50_001, 3]);
  assert.equal(got.rest.classes, ['0', '1']);
});

test('libsvm: multi-label lines are rejected, with or without a size header', async () => {
  for (const above of ['', '4 9 30\n']) {
    const text = `${above}3 0:1 4:1\n3,17,21 1:2 8:1\n5 0:1\n`;
    const path = put(host(), text, 'extreme');
    const { message } = await captureLoadError(host(), () => loadPlainSamples(host(), [path]));
    assert.match(
      message,
      /^extreme:[23]:1: a line must have one label, .*multi-label.* found "3,17,21" \(read as/,
    );
  }
});

test.run();
