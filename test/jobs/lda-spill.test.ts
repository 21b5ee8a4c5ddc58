// train lda --spill as a job: the same topics as in memory, and no file is left, however it ends.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { isWindows } from '../helpers/platform.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { trainOn } from '../helpers/models.ts';
import { plantedDocuments } from '../helpers/topics.ts';
import { formatMessage } from '../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-spill-job-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));

const topics = 5;
const data = join(folder, 'train.svm');
const text = plantedDocuments(200, topics, 1)
  .map((row) => `0 ${row.map(([word, count]) => `${word + 1}:${count}`).join(' ')}\n`)
  .join('');
writeFileSync(data, text);
const spill = join(folder, 'files');
mkdirSync(spill);
const options = { 'n-components': topics, 'doc-topic-prior': 0.5 };

async function refused(job: () => Promise<unknown>, code: string, words: RegExp): Promise<void> {
  try {
    await job();
  } catch (thrown) {
    const { code: found, message } = thrown as { code?: string; message: string };
    assert.is(found, code, message);
    assert.match(message, words);
    assert.equal(readdirSync(spill), [], 'nothing is left');
    return;
  }
  assert.unreachable();
}

test('train lda --spill matches in-memory training and uses an unlinked file', async () => {
  const memory = await trainOn('lda', { data, maxIter: 5, options });
  const seen: string[][] = [];
  const said: string[] = [];
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'progress') seen.push(readdirSync(spill));
    if (event.kind === 'facts') said.push(formatMessage(event.text));
  };
  const out = join(folder, 'model');
  const filed = await trainOn('lda', { data, maxIter: 5, options, spill, onEvent, out });
  assert.is(filed.objective, memory.objective);
  assert.equal(filed.topics?.rows, memory.topics?.rows);
  assert.ok(said.some((text) => text.endsWith('kept on disk')));
  // Windows may list a removed file until it is closed.
  if (!isWindows) assert.ok(seen.length > 0 && seen.every((names) => names.length === 0));
  assert.equal(readdirSync(spill), []);
  assert.ok(readdirSync(out).includes('model.json'));
});

test('train --spill is rejected for models without out-of-core support', async () => {
  const train = (model: string, job: object) => trainOn(model, { data, spill, maxIter: 2, ...job });
  await refused(() => train('medlda', {}), 'ERR_CONFIG', /--spill is for .*lda.*; medlda keeps/);
  await refused(() => train('neighbours', {}), 'ERR_CONFIG', /neighbours keeps its data in memory/);
});

test('train lda --spill leaves no file after a failure', async () => {
  const test = join(folder, 'broken.svm');
  writeFileSync(test, '0 1:2\n0 1:x\n');
  const job = { data, spill, options, maxIter: 2 };
  await refused(() => trainOn('lda', { ...job, test }), 'ERR_DATA', /broken\.svm:2:/);
  const stop = new AbortController();
  const onEvent = ({ kind }: JobEvent) => kind === 'progress' && stop.abort();
  const endless = { ...job, maxIter: 100_000, onEvent, signal: stop.signal };
  await refused(() => trainOn('lda', endless), 'ERR_ABORTED', /./);
});

test.run();
