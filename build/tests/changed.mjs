// Selects the test files for `npm test -- --changed`. Nearly every test imports nearly all of src, so the selection is by
// proximity: it is for the edit loop, and does not replace a full run.
import { execFileSync } from 'node:child_process';
import { posix } from 'node:path';
import { listImports } from '../imports.mjs';
import { root } from '../setup.mjs';
import { collectHelpers, readWithHelpers } from './files.mjs';

/** The files that differ from a commit, untracked ones included. */
export function listChangedFiles(commit) {
  const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0');
  return [
    ...git('diff', '--name-only', '--no-renames', '-z', commit, '--'),
    ...git('ls-files', '--others', '--exclude-standard', '-z'),
  ].filter((path) => path !== '');
}

/** The test folders of the files that test/ does not mirror. */
const testFolders = [
  [/\.md$|^(docs|examples)\//, 'test/docs'],
  [/^assembly\//, 'test/kernels'],
  [/^(actors|template)\//, 'test/apps/cli'],
  [/^bench\//, 'test/bench'],
  [/^build\/|^[\w-]+\.json$/, 'test/build'],
];

/** The tests of the nearest folder of test/ that mirrors a source's folder, and those named after the source's folders. */
function findMirroring(file, tests) {
  const [, group, ...folders] = file.split('/');
  const named = tests.filter(
    ({ path }) =>
      path.startsWith(`test/${group}/`) && folders.includes(posix.basename(path, '.test.ts')),
  );
  for (let folder = file.replace(/^src/, 'test'); folder !== '.'; folder = posix.dirname(folder)) {
    const found = tests.filter(({ path }) => posix.dirname(path) === folder);
    if (found.length > 0) return [...named, ...found];
  }
  return named;
}

function findRelated(file, tests) {
  if (file.startsWith('src/')) {
    const importing = tests.filter(({ path }) => listImports(path).includes(file));
    return [...importing, ...findMirroring(file, tests)];
  }
  // Tests refer to programs and data by name.
  const [, name] = /^test\/(?:programs\/|(?=testdata\/))((?:testdata\/)?[\w-]+)/.exec(file) ?? [];
  if (name !== undefined) return tests.filter((test) => readWithHelpers([test]).includes(name));
  const [, folder] = testFolders.find(([pattern]) => pattern.test(file)) ?? [];
  return tests.filter(
    (test) => (folder && test.path.startsWith(folder)) || collectHelpers([test]).includes(file),
  );
}

export const selectRelatedTests = (files, tests) => [
  ...new Set(files.flatMap((file) => findRelated(file, tests))),
];
