// Command lines that are refused, as a table: each with the exact message, which says what to type instead.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { fakeModels } from '../../helpers/fake-models.ts';

/** Splits on spaces; no argument of these tests has one. */
const request = (line: string) => parseCommandLine(line === '' ? [] : line.split(' '), fakeModels);

const explains = 'explains all options';
const trainHelp = `perpetuum train mlr --help all ${explains}`;
const customPathHint = 'the path of a custom algorithm ends in .js, .mjs or .ts';
const lists = 'perpetuum --help lists the commands';
const finds = 'perpetuum train auto data.csv selects a model for a table';

/** The line, the first line of the message, and the others. */
const invalid: readonly (readonly [string, string, string])[] = [
  ['', 'no command given', `try perpetuum demo\n${lists}`],
  ['tran mlr a', 'unknown command "tran": did you mean train?', lists],
  ['xyzzy', 'unknown command "xyzzy"', lists],
  ['data.csv', 'unknown command "data.csv"', `${finds}\n${lists}`],
  [
    '--threads 2 train mlr a',
    'perpetuum has no option --threads',
    'options follow the command: perpetuum train MODEL DATA --threads 2',
  ],
  ['train', 'perpetuum train needs MODEL and DATA', 'perpetuum models lists the models'],
  [
    'train mrl a',
    'unknown model "mrl": did you mean mlr?',
    `perpetuum models lists the models\n${customPathHint}`,
  ],
  [
    'train softmax a',
    'unknown model "softmax": did you mean mlr?',
    `perpetuum models lists the models\n${customPathHint}`,
  ],
  [
    'train data.csv',
    'unknown model "data.csv"',
    `${finds}\nperpetuum models lists the models\n${customPathHint}`,
  ],
  [
    'train mlr',
    'perpetuum train mlr needs DATA',
    'name one or more files: perpetuum train mlr DATA …',
  ],
  [
    'train mlr a --lamda 1',
    'perpetuum train mlr has no option --lamda: did you mean --lambda?',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train --lamda 1 mlr a',
    'perpetuum train has no option --lamda: did you mean --lambda?',
    'perpetuum train --help all lists the options',
  ],
  [
    'train mlr a --max_iter 3',
    'perpetuum train mlr has no option --max_iter: did you mean --max-iter?',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train mlr a --random_state 3',
    'perpetuum train mlr has no option --random_state: did you mean --random-state?',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train mlr a --n-components 3',
    'perpetuum train mlr has no option --n-components',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train mlr a --toString',
    'perpetuum train mlr has no option --toString',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train mlr a --sample-weight w',
    'perpetuum train mlr has no --sample-weight',
    'the model weights all rows equally',
  ],
  [
    'train mlr a --ignore id',
    'perpetuum train mlr has no --ignore',
    '--drop COLUMN excludes a column',
  ],
  [
    'train mlr a --page p.html',
    'perpetuum train mlr has no --page',
    'save the model with --out DIR; then perpetuum explain DIR --page FILE plots feature ' +
      'importance, and\nperpetuum evaluate DIR DATA --page FILE plots its scores',
  ],
  [
    'train mlr a -x',
    'perpetuum train mlr has no option -x',
    'perpetuum train mlr --help all lists the options',
  ],
  [
    'train ./p.mjs a --lambda 1',
    'perpetuum train ./p.mjs has no option --lambda',
    "pass a custom algorithm's options as --set NAME=VALUE",
  ],
  [
    'train mlr a --set x=1',
    '--set is for custom algorithms, got "x=1"',
    'perpetuum train mlr --help lists the options of mlr',
  ],
  ['train ./p.mjs a --set x', '--set must be NAME=VALUE, got "x"', 'for example --set lambda=0.1'],
  ['train ./p.mjs a --set x=1 --set x=2', '--set x must be given once', 'remove one of them'],
  [
    'train mlr a --test t --cross-validate 5',
    'with --test FILE, the test set is exactly that file',
    'remove --cross-validate or the file',
  ],
  [
    'train mlr a --test t --test 20% --threshold .2',
    'with --test FILE, the test set is exactly that file',
    'remove --test N% or the file',
  ],
  ['train mlr a --threads 0', '--threads must be an integer from 1 to 64, got "0"', trainHelp],
  ['train mlr a --threads 65', '--threads must be an integer from 1 to 64, got "65"', trainHelp],
  ['train mlr a --threads two', '--threads must be an integer from 1 to 64, got "two"', trainHelp],
  ['train mlr a --threads 1.5', '--threads must be an integer from 1 to 64, got "1.5"', trainHelp],
  ['train mlr a --threads -1', '--threads must be an integer from 1 to 64, got "-1"', trainHelp],
  [
    'train mlr a --threads',
    '--threads needs a value, got the end of the line',
    'write --threads N',
  ],
  ['train mlr a --out --json', '--out needs a value, got "--json"', 'write --out DIR'],
  ['train mlr a --out=', '--out needs a value, got ""', 'write --out DIR'],
  [
    'train mlr a --threads 2 --threads 3',
    '--threads must be given once, got 2 and 3',
    'remove one of them',
  ],
  [
    'train mlr a --fit-intercept --no-fit-intercept',
    '--fit-intercept must be given once, got yes and no',
    'remove one of them',
  ],
  ['train mlr a --json=yes', '--json takes no value, got "yes"', 'write --json alone'],
  [
    'train mlr a --fit-intercept=no',
    '--fit-intercept takes no value, got "no"',
    'write --fit-intercept or --no-fit-intercept',
  ],
  [
    'train mlr a --consistency batch',
    '--consistency must be one of bsp, ssp, essp, async, auto, got "batch": did you mean --solver batch?',
    trainHelp,
  ],
  ['train mlr a --max-iter 0', '--max-iter must be an integer >= 1, got "0"', trainHelp],
  ['train mlr a --tol nan', '--tol must be a number >= 0, got "nan"', trainHelp],
  [
    'train mlr a --random-state -1',
    '--random-state must be an integer from 0 to 4294967295, got "-1"',
    trainHelp,
  ],
  ['train mlr a --partitions 0', '--partitions must be an integer >= 1, got "0"', trainHelp],
  [
    'train mlr a --deadline 0',
    '--deadline must be a number above 0, at most 2000000, got "0"',
    trainHelp,
  ],
  ['train mlr a --staleness -1', '--staleness must be an integer >= 0, got "-1"', trainHelp],
  [
    'train mlr a --consistency bsp --staleness 2',
    '--staleness must be 0 with --consistency bsp, got 2',
    'remove it, or use --consistency ssp or essp',
  ],
  [
    'train mlr a --consistency esp',
    '--consistency must be one of bsp, ssp, essp, async, auto, got "esp": did you mean bsp?',
    trainHelp,
  ],
  [
    'train mlr a --format parquet',
    '--format must be one of libsvm, mtx, csv, ratings, idx, images, bow, lda-c, text, got "parquet"',
    trainHelp,
  ],
  [
    'train mlr a --checkpoint-interval 5m',
    '--checkpoint-interval needs --checkpoint DIR',
    'add --checkpoint DIR',
  ],
  [
    'train mlr a --checkpoint d --checkpoint-interval soon',
    '--checkpoint-interval must be a duration such as 60s, 10m or 2h, got "soon"',
    'for example 5m',
  ],
  [
    'train mlr a --checkpoint d --audit',
    '--checkpoint cannot be combined with --audit',
    'remove one of them',
  ],
  [
    'train mlr a --delimiter 5',
    '--delimiter must be tab, or one character other than a-z, A-Z, 0-9, _ . + - and the double quote, got "5"',
    "for example --delimiter ';'",
  ],
  ['train mlr a --lambda -1', '--lambda must be a number >= 0, got "-1"', trainHelp],
  ['train mlr a --learning-rate 0', '--learning-rate must be a number > 0, got "0"', trainHelp],
  [
    'train mlr a --solver bach',
    '--solver must be one of sgd, batch, got "bach": did you mean batch?',
    trainHelp,
  ],
  [
    'train mf a --n-components 513',
    '--n-components must be an integer from 1 to 512, got "513"',
    `perpetuum train mf --help all ${explains}`,
  ],
  [
    'predict',
    'perpetuum predict needs MODELDIR and DATA',
    'MODELDIR is a model saved by perpetuum train --out',
  ],
  [
    'predict m',
    'perpetuum predict m needs DATA',
    'name one or more files: perpetuum predict m DATA …',
  ],
  [
    'predict m a --probabilites',
    'perpetuum predict has no option --probabilites: did you mean --probabilities?',
    'perpetuum predict --help all lists the options',
  ],
  ['predict m a --yes', '--yes needs --page FILE', 'add --page, or remove this option'],
  [
    'predict m a --as jsonl --raw',
    '--raw needs --as csv: other formats are not escaped for spreadsheets',
    'remove it',
  ],
  [
    'evaluate m a --out x',
    'perpetuum evaluate has no option --out',
    'perpetuum evaluate --help all lists the options',
  ],
  [
    'topics',
    'perpetuum topics needs MODELDIR',
    'MODELDIR is a model saved by perpetuum train lda --out',
  ],
  ['models x', 'perpetuum models takes no arguments, got "x"', 'write perpetuum models'],
  [
    'doctor --fast',
    'perpetuum doctor has no option --fast',
    'perpetuum doctor --help lists the options',
  ],
];

for (const [line, wrong, next] of invalid) {
  test(`perpetuum ${line || '(nothing)'} is rejected`, () => {
    try {
      request(line);
    } catch (error) {
      assert.instance(error, SystemError);
      assert.is((error as SystemError).code, 'ERR_CONFIG');
      assert.is((error as SystemError).message, `${wrong}\n${next}`);
      return;
    }
    assert.unreachable('it was accepted');
  });
}

test.run();
