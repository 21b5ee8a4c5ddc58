// Folders with one document per file: stray files and symlinked class folders.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadPlainCorpus } from '../../helpers/corpus.ts';
import { loadPlainSamples } from '../../helpers/loading.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { closeHosts, host } from '../../helpers/ways.ts';

test.after(closeHosts);

let folders = 0;

/** A folder with three texts in each class. */
function createNewsFolder(classes: readonly string[]): string {
  const folder = join(host().folder, `news${folders++}`);
  for (const name of classes) {
    mkdirSync(join(folder, name), { recursive: true });
    for (let i = 0; i < 3; i++) {
      writeFileSync(join(folder, name, `${i}.txt`), `A long story of ${name}, number ${i}.`);
    }
  }
  return folder;
}

for (const name of ['README.md', 'a.csv']) {
  test(`text folders: ${name} next to the class folders is ignored`, async () => {
    const folder = createNewsFolder(['money', 'sport']);
    writeFileSync(join(folder, name), 'Who,wrote\nthis,and why\n');
    const { rows, classes } = await loadPlainSamples(host(), [folder]);
    assert.equal([rows, classes], [6, ['money', 'sport']]);
  });
}

if (process.platform !== 'win32') {
  test('text folders: symlinked classes are followed, but cycles are not', async () => {
    const elsewhere = createNewsFolder(['sport']);
    const folder = createNewsFolder(['money']);
    symlinkSync(join(elsewhere, 'sport'), join(folder, 'sport'));
    symlinkSync(folder, join(folder, 'money', 'back'));
    const { rows, classes } = await loadPlainSamples(host(), [folder]);
    assert.equal([rows, classes], [6, ['money', 'sport']]);
  });
}

test('text folders: a file that is named like the documents is read, or is an error', async () => {
  const folder = createNewsFolder(['money', 'sport']);
  writeFileSync(
    join(folder, 'sport/3.txt'),
    Buffer.from('\ufeffA long story in UTF-16.', 'utf16le'),
  );
  assert.is((await loadPlainSamples(host(), [folder])).rows, 7);
  writeFileSync(join(folder, 'sport/4.txt'), Buffer.from([0, 1, 2, 0, 0, 3]));
  assert.match(
    await captureRefusal(() => loadPlainSamples(host(), [folder])),
    /^ERR_DATA .*4\.txt/,
  );
});

test('text folders: folders label a corpus only on request, and only if there are several', async () => {
  const listClasses = async (folders: readonly string[], folderClasses: boolean) =>
    (await loadPlainCorpus(host(), [createNewsFolder(folders)], { folderClasses, minDf: 1 }))
      .classes;
  assert.equal(await listClasses(['money', 'sport'], true), ['money', 'sport']);
  assert.equal(await listClasses(['money', 'sport'], false), []);
  assert.equal(await listClasses(['money'], true), []);
});

test.run();
