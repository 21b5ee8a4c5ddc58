// A model that was stopped early says so wherever it is used. The commands come from their usage lines, so a new one that
// takes a MODELDIR is covered.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { commands, listCommandOptions } from '../../../src/apps/cli/arguments/commands.ts';
import { convert, load, toBytes, train } from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { parseCard, serializeCard } from '../../../src/models/store/card.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import { trainUntil } from '../../helpers/early-end.ts';
import { exampleData } from '../../helpers/models.ts';

const customers = exampleData('customers.csv');
const mlr = ['mlr', customers, '--solver', 'sgd', '--max-iter', '20'];
const notice = 'is unfinished: its training was stopped early by SIGTERM, after iteration ';

/** Saves a stopped model as `model` in the folder `stopped`, and the same one without its mark in `finished`. */
async function saveModels(folder: string): Promise<string> {
  const [stopped, finished] = [join(folder, 'stopped/model'), join(folder, 'finished/model')];
  await trainUntil([...mlr, '--out', stopped], 'SIGTERM');
  const { card } = parseCard('', readFileSync(join(stopped, 'model.json'), 'utf8'));
  const { stoppedEarly: _, ...training } = card.training;
  mkdirSync(finished, { recursive: true });
  writeFileSync(join(finished, 'model.json'), serializeCard({ ...card, training }));
  const weights = readFileSync(join(stopped, 'weights.safetensors'));
  writeFileSync(join(finished, 'weights.safetensors'), weights);
  return stopped;
}

const placeholders: Readonly<Record<string, string>> = {
  MODELDIR: 'model',
  'FILE…': customers,
  ID: '1',
  HOSTS: '--local 2',
  'predict|evaluate|recommend': 'evaluate',
  '…': `${customers} --threads 1`,
};

/** A command line for a usage line. */
const fillUsage = (usage: string): readonly string[] =>
  usage
    .replace(/ \[.*?\]/g, '')
    .replace(/(convert MODELDIR) FILE/, '$1 out.onnx')
    .replace('--page FILE', '--page page.html')
    .replace(/\bFILE$/, 'FILE…')
    .split(' ')
    .flatMap((word) => (placeholders[word] ?? word).split(/ (?=-|\d$)/));

const lines = commands.flatMap(({ name, usage }) => [
  // The first model of a line is read; `convert FILE MODELDIR` writes one.
  ...usage.filter((line) => /(?<!FILE) MODELDIR/.test(line)).map(fillUsage),
  ...listCommandOptions(name)
    .filter(({ placeholder }) => placeholder === 'MODELDIR')
    .map((option) => [name, ...mlr, `--${option.name}`, 'model']),
]);

test('every command that takes a model warns once, on standard error', () =>
  withFolder(async (folder) => {
    await saveModels(folder);
    assert.ok(['train', 'predict', 'launch'].every((name) => lines.some(([at]) => at === name)));
    for (const line of lines) {
      // A command for another kind of model has opened this one before it refuses it.
      const { out, err } = await perpetuum(line, join(folder, 'stopped'));
      assert.is(err.split(`warning: model ${notice}`).length, 2, `${line.join(' ')}: ${err}`);
      assert.not.match(out, 'unfinished');
    }
    assert.match(readFileSync(join(folder, 'stopped/page.html'), 'utf8'), `This model ${notice}`);
  }));

test('the mark changes neither the output nor the exit code, and a finished model has no warning', () =>
  withFolder(async (folder) => {
    await saveModels(folder);
    const line = ['predict', 'model', customers, '--json', '--quiet'];
    const stopped = await perpetuum(line, join(folder, 'stopped'));
    const finished = await perpetuum(line, join(folder, 'finished'));
    assert.equal([stopped.code, stopped.out], [0, finished.out]);
    assert.match(stopped.err, notice);
    assert.is(finished.err, '');
  }));

test('the library emits STOPPED_EARLY, and perpetuum/anywhere warns on the console', () =>
  withFolder(async (folder) => {
    const stopped = await saveModels(folder);
    const warnings: string[] = [];
    const [{ emitWarning }, { warn }] = [process, console];
    process.emitWarning = (text, options) =>
      void warnings.push(`${(options as { code: string }).code} ${String(text)}`);
    Object.assign(console, { warn: (text: string) => warnings.push(text) });
    const expectWarning = async <T>(start: string, use: () => T) => {
      warnings.length = 0;
      const result = await use();
      assert.is(warnings.filter((text) => text.startsWith(`${start} ${notice}`)).length, 1, start);
      return result;
    };
    try {
      const model = await expectWarning(`STOPPED_EARLY ${stopped}`, () => load(stopped));
      await expectWarning('STOPPED_EARLY the byte array', async () => load(await toBytes(model)));
      // A process shows each warning once, so every use gets a copy.
      const [a, b] = [join(folder, 'a'), join(folder, 'b')];
      await Promise.all([model.save(a), model.save(b)]);
      await expectWarning(`STOPPED_EARLY ${a}`, () => convert(a, join(folder, 'a.onnx')));
      await expectWarning(`STOPPED_EARLY ${b}`, () =>
        train({ model: 'mlr', data: customers, warmStart: b, threads: 1 }),
      );
      const card = JSON.parse(readFileSync(join(a, 'model.json'), 'utf8')) as object;
      await expectWarning('the model', () =>
        open(card, readFileSync(join(a, 'weights.safetensors'))),
      );
    } finally {
      process.emitWarning = emitWarning;
      Object.assign(console, { warn });
    }
  }));

test.run();
