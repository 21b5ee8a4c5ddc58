// Help of the command line: each page has what its readers look for, and the short ones fit on a screen.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatHelp } from '../../../src/apps/cli/arguments/help.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import type { ModelInfo } from '../../../src/apps/cli/arguments/request.ts';
import { trainable } from '../../helpers/registry.ts';
import { fakeModels } from '../../helpers/fake-models.ts';

const helps: readonly (readonly [string, readonly string[]])[] = [
  ['--help', ['Usage: perpetuum COMMAND', 'doctor', 'launch', 'inspect FILE']],
  ['--help all', ['Exit codes', 'mlr', 'status', 'launch HOSTS -- train MODEL …']],
  ['help', ['Usage: perpetuum COMMAND']],
  ['-h', ['Usage: perpetuum COMMAND']],
  [
    'train --help',
    ['Classification and regression', 'a custom algorithm', '--label', 'train --help all'],
  ],
  ['train --help all', ['--set NAME=VALUE', '--push-timeout SECONDS', '--encoding', '--secret']],
  ['help train', ['Classification and regression']],
  ['train mlr --help', ['--lambda X', 'default: 0.0001', '--no-fit-intercept', '(default: sgd)']],
  ['train mlr --help all', ['--lambda X', '--push-timeout SECONDS', '--host-rank R']],
  ['train --threads 2 mf -h', ['--n-components N', 'factors (default: 32)']],
  ['train mf --help all', ['--n-components N', 'an integer from 1 to 512; default: 32']],
  ['predict --help', ['MODELDIR', '--probabilities']],
  ['evaluate --help', ['MODELDIR', '--json']],
  ['topics --help', ['MODELDIR [FILE…]', '--by relevance|weight|lift', 'default: Topics']],
  ['recommend --help', ['MODELDIR --user ID', '--exclude-known DATA']],
  ['recommend --help all', ['number of items per user (an integer from 1 to 10000']],
  ['new --help', ['FOLDER [--kernel]', 'npm install && npm run train']],
  ['kernel --help', ['build FILE.ts', 'program.kernel.ts', 'train --check']],
  ['models --help', ['perpetuum models']],
  ['doctor --help', ['Exits with code 1']],
  ['demo --help', ['--out DIR', './model']],
  ['launch --help', ['--local N', '-H, --host a:2,b:2', 'Bösen', '--dry-run', '--ssh COMMAND']],
  ['launch --local 2 -- train mlr --help', ['--lambda X', '--out DIR', '--help all']],
];

function renderHelp(line: string, models: readonly ModelInfo[]): string {
  const found = parseCommandLine(line.split(' '), models);
  if (found.kind !== 'help') throw new Error(`${line} is ${found.kind}`);
  return formatHelp(found.topic, 80);
}

for (const [line, words] of helps) {
  test(`perpetuum ${line} prints help`, () => {
    const text = renderHelp(line, fakeModels);
    const flowing = text.replaceAll(/\s+/g, ' ');
    for (const word of words) assert.ok(flowing.includes(word), `"${word}" in:\n${text}`);
  });
}

test('the basic help fits on one screen', () => {
  for (const line of ['--help', 'train --help']) {
    const rows = renderHelp(line, trainable).split('\n').length;
    assert.ok(rows <= 40, `${line}: ${rows} lines`);
  }
});

test.run();
