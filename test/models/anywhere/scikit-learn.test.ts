// Models of scikit-learn that examples/from_scikit_learn.py has saved make the same predictions here as in
// scikit-learn. Some are stored; where scikit-learn is installed, the script saves them anew, too:
//
//   python3 test/testdata/scikit-learn/make.py test/testdata/scikit-learn
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import { packageFolder } from '../../helpers/command.ts';

const stored = join(packageFolder, 'test/testdata/scikit-learn');

type SklearnOutput = {
  readonly rows: readonly object[];
  /** Rows with missing cells, for the tree that takes them. */
  readonly gaps: readonly object[];
  readonly predictions: Readonly<Record<string, readonly (string | number)[]>>;
  readonly probabilities: Readonly<Record<string, readonly (readonly number[])[]>>;
  /** Reasons by what a model has that none here does. */
  readonly refused: Readonly<Record<string, string>>;
};

function checkModels(folder: string): void {
  const said = JSON.parse(readFileSync(join(folder, 'said.json'), 'utf8')) as SklearnOutput;
  assert.is(Object.keys(said.predictions).length, 17);
  assert.is(Object.keys(said.refused).length, 6);
  for (const [name, want] of Object.entries(said.predictions)) {
    const card = JSON.parse(readFileSync(join(folder, name, 'model.json'), 'utf8')) as object;
    const model = openAny(card, readFileSync(join(folder, name, 'weights.safetensors')));
    const rows = name === 'tree-of-gaps' ? said.gaps : said.rows;
    rows.forEach((row, i) => {
      const [found, expected] = [model.predict(row), want[i]!];
      if (typeof expected === 'string') assert.is(found, expected, `${name}, row ${i}`);
      else
        assert.ok(Math.abs(Number(found) - expected) <= 1e-5 * (1 + expected), `${name}, row ${i}`);
      said.probabilities[name]?.[i]?.forEach((share, k) => {
        const off = Math.abs(model.predictProba(row)[k]! - share);
        assert.ok(off <= 1e-5, `${name}, row ${i}, class ${k}: off by ${off}`);
      });
    });
  }
}

test('scikit-learn: stored models predict the same here', () => checkModels(stored));

const python = ['python3', '/usr/bin/python3'].find((name) => {
  return spawnSync(name, ['-c', 'import sklearn, pandas']).status === 0;
});
if (python !== undefined) {
  test('scikit-learn: the script saves models that predict the same here', () => {
    const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scikit-learn-'));
    try {
      const env = { ...process.env, PYTHONDONTWRITEBYTECODE: '1' };
      const done = spawnSync(python, [join(stored, 'make.py'), folder], { encoding: 'utf8', env });
      assert.is(done.status, 0, done.stderr);
      assert.equal(
        readdirSync(folder).sort(),
        readdirSync(stored)
          .filter((name) => name !== 'make.py')
          .sort(),
      );
      checkModels(folder);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
}

test.run();
