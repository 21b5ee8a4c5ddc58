// Models are not lost at the end of a training. If a training is asked to end, its model is saved before it is
// scored; a model that cannot be written is kept until it can.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { SystemError } from '../../src/base/errors.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { JobEvent, JobHooks, TrainDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import type { ModelCard } from '../../src/models/store/card.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { withFolder } from '../helpers/command.ts';
import { exampleData } from '../helpers/models.ts';
import { trainable } from '../helpers/registry.ts';

type EndRequest = Parameters<NonNullable<JobHooks['onCanEndEarly']>>[0];
type Card = Pick<ModelCard, 'training' | 'facts' | 'modelHash'>;
const readCard = (out: string) => JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as Card;

/** Trains as typed; `hear` is told of events, and may ask for an end. */
async function trained(
  words: readonly string[],
  hear: (event: JobEvent, ask: EndRequest | undefined) => void,
): Promise<TrainDone> {
  const request = parseCommandLine(['train', ...words], trainable);
  if (request.kind !== 'job') throw new Error(`${words.join(' ')} is no job`);
  let ask: EndRequest | undefined;
  const done = await runJob(request.job, {
    signal: new AbortController().signal,
    onEvent: (event) => hear(event, ask),
    onCanEndEarly: (own) => (ask = own),
    makeHost: createInlineHost,
  });
  if (done.command !== 'train') throw new Error('a training has its result');
  return done.result;
}

const digits = exampleData('digits.csv.gz');
const forest = ['random-forest', digits, '--n-estimators', '200'];

test('a forest stopped early is saved before evaluation, then again with metrics', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    let first: Card | undefined;
    const done = await trained([...forest, '--out', out], (event, ask) => {
      if (event.kind === 'progress') assert.is(ask?.('SIGTERM'), undefined);
      if (event.kind === 'saved') first ??= readCard(event.out);
    });
    assert.is(done.stoppedEarly, 'SIGTERM');
    assert.is(first?.training['stoppedEarly'], 'SIGTERM');
    assert.is(first?.training['objective'], undefined, 'nothing is judged yet');
    assert.is(first?.modelHash, done.modelHash);
    assert.is(readCard(out).training['objective'], done.objective);
  }));

test('--cost sets the threshold even if training stops before tuning it', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    const table = [exampleData('customers.csv'), '--label', 'churned', '--positive', 'yes'];
    const words = ['mlr', ...table, '--solver', 'sgd', '--cost', 'fn=9,fp=1', '--out', out];
    for (const test of [[], ['--test', exampleData('customers.csv')]]) {
      const said: string[] = [];
      const done = await trained([...words, ...test], (event, ask) => {
        if (event.kind === 'progress') ask?.('SIGTERM');
        if (event.kind === 'warning') said.push(formatMessage(event.text));
      });
      assert.is(done.stoppedEarly, 'SIGTERM');
      assert.equal(readCard(out).facts['operatingPoint'], { label: 'yes', threshold: 0.1 });
      assert.match(said.join(), /--cost: the threshold is 0\.1/);
    }
  }));

test('saving is retried until the output path becomes writable', () =>
  withFolder(async (folder) => {
    const out = join(folder, 'model');
    const said: string[] = [];
    const done = await trained(['mlr', digits, '--max-iter', '2', '--out', out], (event, ask) => {
      if (event.kind === 'progress' && existsSync(out)) {
        rmSync(out, { recursive: true });
        writeFileSync(out, 'in its way');
      }
      if (event.kind !== 'warning' || !formatMessage(event.text).includes('kept in memory')) return;
      said.push(formatMessage(event.text));
      assert.match(ask?.('deadline') ?? '', /cannot be written/, 'an end would lose it');
      rmSync(out);
    });
    assert.is(said.length, 1, said.join('\n'));
    assert.is(readCard(out).modelHash, done.modelHash);
  }));

test('--fallback-out receives the model if --out is not writable', () =>
  withFolder(async (folder) => {
    const [out, other] = [join(folder, 'model'), join(folder, 'other')];
    const words = ['mlr', digits, '--max-iter', '2', '--out', out, '--fallback-out', other];
    const done = await trained(words, (event) => {
      if (event.kind !== 'progress' || !existsSync(out)) return;
      rmSync(out, { recursive: true });
      writeFileSync(out, 'in its way');
    });
    assert.is(done.out, other);
    assert.is(readCard(other).modelHash, done.modelHash);
    const parseWithoutOut = () =>
      parseCommandLine(['train', 'mlr', digits, '--fallback-out', other], trainable);
    assert.throws(parseWithoutOut, ({ code }: SystemError) => code === 'ERR_CONFIG');
  }));

test.run();
