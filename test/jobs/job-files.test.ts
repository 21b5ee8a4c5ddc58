// Serialized jobs can be rerun from any working directory.
import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { toPortableJob } from '../../src/jobs/read/job-files.ts';
import { trainable } from '../helpers/registry.ts';

function writtenDown(line: string) {
  const request = parseCommandLine(line.split(' '), trainable);
  if (request.kind !== 'job' || request.job.command !== 'train')
    throw new Error(`${line}: no training`);
  return toPortableJob(request.job);
}

test('a serialized job has absolute paths, also in its options', () => {
  const { data, options } = writtenDown('train kmeans a.csv --centers first.csv');
  assert.equal([data, options['centers']], [[resolve('a.csv')], resolve('first.csv')]);
});

test('a serialized job resolves a stop word file, but not a language name', () => {
  const stopWords = (which: string) =>
    writtenDown(`train lda a.txt --stop-words ${which}`).input.corpus?.stopWords;
  assert.equal(['german', 'none', 'own.txt'].map(stopWords), [
    'german',
    'none',
    resolve('own.txt'),
  ]);
});

test.run();
