// Models that 7ae501fc3 fitted through deprecated classes and option names, or with options that it ignored. Their
// cards hold the options as typed. models.json has each call, its output, and the settings that the options meant.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as library from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { releases } from '../../helpers/releases.ts';
import { assertTranscriptMatches } from '../../helpers/transcript.ts';

const folder = join(releases, '7ae501fc3/old-names');
const { inputs, models } = JSON.parse(readFileSync(join(folder, 'models.json'), 'utf8'));
const { rows, texts, ratings } = inputs;
const fitArguments = {
  classes: [rows, 'churned'],
  numbers: [rows, 'age'],
  rows: [rows],
  texts: [texts],
  ratings: [ratings],
};

const toLists = (_, value) => (ArrayBuffer.isView(value) ? Array.from(value) : value);

test.after(library.close);

for (const [name, { loadAs, input, method, settings, output }] of Object.entries(models)) {
  const load = () => library.load(join(folder, name), library[loadAs]);
  const [X, y] = fitArguments[input];

  test(`a model with old option names loads, and gives its old output: ${name}`, async () => {
    const found = await (await load())[method](X.slice(0, 3));
    assertTranscriptMatches(JSON.stringify({ output: found }, toLists), JSON.stringify({ output }));
  });

  test(`its clone refits with what the options meant: ${name}`, async () => {
    const { summary } = await (await load()).clone().fit(X, y);
    for (const [option, value] of Object.entries(settings))
      assert.equal(
        [summary.settings.options[option].value, summary.settings.options[option].source],
        [value, 'user'],
        option,
      );
  });

  test(`saving it again keeps its options: ${name}`, () =>
    withFolder(async (copy) => {
      const model = await load();
      await model.save(copy);
      const again = await library.load(copy, library[loadAs]);
      assert.equal(JSON.stringify(again.getParams()), JSON.stringify(model.getParams()));
    }));
}

test.run();
