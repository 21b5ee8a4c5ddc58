// Tables that list the paths of images.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pngFile } from '../helpers/images.ts';
import { captureLoadError, put, loadPlainSamples } from '../helpers/loading.ts';
import { closeShares, getTestHost } from '../helpers/shares.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import { createFolder, dot, dots, grey, load } from '../helpers/image-folders.ts';
import { formatMessage } from '../../src/base/message.ts';

test.after(closeShares);

test('images: a file name that matches images in two folders is rejected', async () => {
  const grey = { colours: 'grey', depth: 8 } as const;
  const image = (value: number) => pngFile([[value], [value]], grey);
  const names = ['new/0', 'new/1', 'old/0', 'old/1'];
  const folder = createFolder(
    Object.fromEntries(names.map((name, i) => [`${name}.png`, image(i)])),
  );
  const read = (cells: readonly string[], from: string) => {
    const table = put(getTestHost(), `id,label\n${cells.join(',a\n')},b\n`);
    return loadPlainSamples(getTestHost(), [table, from], {});
  };
  const { code, message } = await captureLoadError(getTestHost(), () => read(['0', '1'], folder));
  assert.is(code, 'ERR_DATA');
  assert.match(message, /:2:1: it could be .*new\/0\.png or .*old\/0\.png: pass the folder that/);
  for (const got of [
    await read(['0', '1'], join(folder, 'old')),
    await read(['old/0.png', 'old/1.png'], folder),
  ]) {
    assert.equal(
      got.data.map(({ label, values }) => [label, Math.round(values[0]! * 255)]),
      [
        ['a', 2],
        ['b', 3],
      ],
    );
  }
});

test('images: a missing image in the first row is not mistaken for a header', async () => {
  const rows = 'none.png,cat\na.png,cat\nb.png,dog\n';
  const folder = createFolder({ 'list.csv': rows, 'a.png': grey(1), 'b.png': grey(2) });
  const { message } = await captureLoadError(getTestHost(), () =>
    load(join(folder, 'list.csv'), {}),
  );
  assert.match(message, /list\.csv:1:1: no image with this name/);
  // Names without their ending look like the name of a column.
  writeFileSync(join(folder, 'list.csv'), rows.replaceAll('.png', ''));
  const read = (header?: boolean) =>
    loadPlainSamples(getTestHost(), [folder, join(folder, 'list.csv')], { header });
  assert.is((await read()).rows, 2);
  assert.match((await captureLoadError(getTestHost(), () => read(false))).message, /list\.csv:1:1/);
});

test('images: a manifest may use Windows paths', async () => {
  const files = { 'pets/a.png': grey(1), 'pets/b.png': grey(2) };
  const table = 'file,kind\npets\\a.png,cat\npets\\b.png,dog\n';
  const folder = createFolder({ 'list.csv': table, ...files });
  const path = join(folder, 'list.csv');
  for (const paths of [[path], [join(folder, 'pets'), path]]) {
    const got = await loadPlainSamples(getTestHost(), paths);
    assert.equal([got.rows, got.classes], [2, ['cat', 'dog']]);
  }
});

test('images: a manifest may use spreadsheet CSV dialects', async () => {
  const folder = createFolder({ 'a.png': grey(1), 'b.png': grey(2), 'c.png': grey(3) });
  const path = join(folder, 'list.csv');
  const plain = 'file,kind\na.png,cat\nb.png,dog\nc.png,cat\n';
  for (const table of [
    plain.replaceAll('\n', '\r'),
    plain.replaceAll('\n', ',\n'),
    plain.replace('b.png', ',\n\nb.png'),
    `Our pets,\n,\n${plain}`,
    `sep=,\n${plain}`,
    '```csv\n' + plain + '```\n',
    `file,"kind\nof pet"${plain.slice(9)}`,
  ]) {
    writeFileSync(path, table);
    for (const paths of [[path], [folder, path]]) {
      const got = await loadPlainSamples(getTestHost(), paths);
      const labels = got.data.map(({ label }) => label);
      assert.equal(labels, ['cat', 'dog', 'cat'], JSON.stringify(table));
    }
  }
  writeFileSync(path, `sep=,\n${plain}\nd.png,cat\n`);
  assert.match(
    (await captureLoadError(getTestHost(), () => load(path, {}))).message,
    /list\.csv:7:1: no image/,
  );
});

test('images: a manifest may have one-hot labels and paths from another machine', async () => {
  const files = Object.fromEntries(dots.map((i) => [`pics/p${i}.png`, dot(i)]));
  const hot = dots.map((i) => `p${i},${i % 2},${1 - (i % 2)}\n`).join('');
  const far = dots.map((i) => `/kaggle/input/pics/p${i}.png,${i % 2 === 0 ? 'rust' : 'healthy'}\n`);
  const folder = createFolder({
    ...files,
    'hot.csv': `image_id,healthy,rust\n${hot}`,
    'far.csv': `path,state\n${far.join('')}`,
  });
  const first = await loadPlainSamples(
    getTestHost(),
    [join(folder, 'hot.csv'), join(folder, 'pics')],
    {},
  );
  const second = await load(join(folder, 'far.csv'), {});
  for (const { classes, data } of [first, second]) {
    assert.equal(classes, ['healthy', 'rust']);
    assert.equal(
      data.map(({ label }) => label),
      dots.map((i) => (i % 2 === 0 ? 'rust' : 'healthy')),
    );
  }
});

test('images: inspect recognizes a manifest, and warns if its images are unused', async () => {
  const files = Object.fromEntries(dots.map((i) => [`p${i}.png`, dot(i)]));
  const folder = createFolder({
    ...files,
    'two.csv': `file,kind\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'}\n`).join('')}`,
    'seen.csv': `file,kind,remark\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'},seen\n`).join('')}`,
    'more.csv': `file,kind,age\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'},${i}\n`).join('')}`,
  });
  const inspect = async (name: string, label?: string) => {
    const told: string[] = [];
    const onNote = ({ text }) => void told.push(formatMessage(text));
    const found = await inspectFile(join(folder, name), { label, onNote }, getTestHost());
    return [found.format, found.rows, told.some((text) => text.includes('listed in "file"'))];
  };
  assert.equal(await inspect('two.csv'), ['images', 6, false]);
  assert.equal(await inspect('seen.csv'), ['images', 6, false]);
  assert.equal(await inspect('more.csv'), ['csv', 6, true]);
  assert.equal(await inspect('more.csv', 'kind'), ['images', 6, false]);
});

test.run();
