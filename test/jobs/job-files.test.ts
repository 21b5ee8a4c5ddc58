// Jobs that are written down can be repeated from any folder.
import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { toPortableJob } from '../../src/jobs/job-files.ts';
import { trainable } from '../helpers/registry.ts';

function writtenDown(line: string) {
  const request = parseCommandLine(line.split(' '), trainable);
  if (request.kind !== 'job' || request.job.command !== 'train')
    throw new Error(`${line}: no training`);
  return toPortableJob(request.job);
}

test('a job that is written down names its files from the root, also those of options', () => {
  const { data, options } = writtenDown('train kmeans a.csv --centers first.csv');
  assert.equal([data, options['centers']], [[resolve('a.csv')], resolve('first.csv')]);
});

test('a job that is written down keeps a language of stop words, and finds a file of them', () => {
  const stopWords = (which: string) =>
    writtenDown(`train lda a.txt --stop-words ${which}`).input.corpus?.stopWords;
  assert.equal(['german', 'none', 'own.txt'].map(stopWords), [
    'german',
    'none',
    resolve('own.txt'),
  ]);
});

test.run();
