// Runs scikit-learn's own tests on the library's classes. They come from conda-forge, or from the interpreter that
// SCIKIT_LEARN_PYTHON names, which also needs pandas and pytest. README.md describes the results.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { installFromCondaForge } from '../helpers/conda-forge.ts';
import { longTest } from '../helpers/long.ts';

type Result = Readonly<Record<'test' | 'group' | 'result' | 'message', string>>;

const here = join(packageFolder, 'test/scikit-learn');
const readLines = (path: string) => readFileSync(path, 'utf8').trim().split('\n');

/** The tests of each list item of differences.md. A name without parameters stands for all of them. */
const explained = readLines(join(here, 'differences.md'))
  .filter((line) => line.startsWith('  `'))
  .flatMap((line) => [...line.matchAll(/`([^`]+)`/g)].map(([, name]) => name!));

/** The names by which a result may be listed: `module::test`, or `check` and `Class-check`. */
function listNames({ test: name }: Result): readonly string[] {
  const [, type, check] = /estimator_check\[(\w+)-(\w+?)\d*\]/.exec(name) ?? [];
  return check
    ? [check, `${type}-${check}`]
    : [name.replace(/\[.*/, '').replaceAll(/\btest_/g, '')];
}

async function runModules(python: string, modules: readonly string[], output: string) {
  const words =
    '-m pytest -q --tb=no -p no:cacheprovider -p substitute --continue-on-collection-errors --pyargs';
  const env = {
    ...process.env,
    PERPETUUM_ROOT: packageFolder,
    PYTHONPATH: here,
    PYTHONDONTWRITEBYTECODE: '1',
    OMP_NUM_THREADS: '1',
    RESULTS: output,
  };
  // pytest fails if any test does, so only its results count.
  const options = { env, cwd: join(output, '..'), maxBuffer: 2 ** 28 };
  await new Promise((resolve) =>
    execFile(python, [...words.split(' '), ...modules], options, resolve),
  );
  return readLines(output).map((line) => JSON.parse(line) as Result);
}

function findPython(folder: string): string | undefined {
  const [given, prefix] = [process.env['SCIKIT_LEARN_PYTHON'], join(folder, 'environment')];
  if (given !== undefined) return given;
  const isInstalled = installFromCondaForge(['scikit-learn=1.9.1', 'pandas', 'pytest'], prefix);
  return isInstalled ? join(prefix, 'bin/python') : undefined;
}

/** The least number of estimator checks, and of module tests, that pass. On a busy machine, a few run out of time. */
const minPassed = [1915, 820];

longTest("scikit-learn's tests: nothing crashes, and every difference has a reason", () =>
  withFolder(async (folder) => {
    const python = findPython(folder);
    if (python === undefined)
      return void process.stdout.write(
        'SKIPPED scikit-learn: set SCIKIT_LEARN_PYTHON, or put micromamba on PATH\n',
      );
    const lists = [['test_checks'], readLines(join(here, 'modules.txt'))];
    const runs = await Promise.all(
      lists.map((modules, i) => runModules(python, modules, join(folder, `${i}.jsonl`))),
    );
    runs.forEach((results, i) => {
      const applicable = results.filter(({ result }) => result !== 'not applicable');
      const passed = applicable.filter(({ result }) => result.startsWith('pass')).length;
      process.stdout.write(
        `${['estimator checks', 'module tests'][i]}: ${passed} of ${applicable.length} pass\n`,
      );
      assert.ok(passed >= minPassed[i]!, `only ${passed} pass`);
    });
    const isUnexplained = (each: Result) =>
      each.result === 'crash' ||
      (each.result === 'differs' && !listNames(each).some((name) => explained.includes(name)));
    assert.equal(runs.flat().filter(isUnexplained), []);
    const failing = new Set(
      runs
        .flat()
        .filter(({ result }) => !result.startsWith('pass'))
        .flatMap(listNames),
    );
    assert.equal(
      explained.filter((name) => !failing.has(name)),
      [],
      'these no longer differ',
    );
  }),
);

test.run();
