// `perpetuum launch` as a table of lines, with the resulting requests or the error messages.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { fakeModels, jsonRoundTrip } from '../../helpers/fake-models.ts';

const request = (line: string) => parseCommandLine(line.split(' '), fakeModels);

function launched(line: string) {
  const found = request(line);
  if (found.kind !== 'launch') throw new Error(`${line} is ${found.kind}`);
  return found;
}

const plain = {
  port: undefined,
  secret: undefined,
  insecure: false,
  ssh: 'ssh',
  dryRun: false,
};

const valid: readonly (readonly [string, object])[] = [
  ['--local 2', { hosts: { kind: 'local', size: 2 } }],
  ['-H a:2,b:2', { hosts: { kind: 'list', text: 'a:2,b:2' } }],
  ['--host a', { hosts: { kind: 'list', text: 'a' } }],
  ['-H a,b,c --spares 1', { hosts: { kind: 'list', text: 'a,b,c' }, spares: 1 }],
  ['--local 2 --max-restarts 5', { hosts: { kind: 'local', size: 2 }, maxRestarts: 5 }],
  ['--hosts f --port 4711', { hosts: { kind: 'file', path: 'f' }, port: 4711 }],
  [
    '--local 2 --secret s --insecure --ssh rsh --dry-run',
    { hosts: { kind: 'local', size: 2 }, secret: 's', insecure: true, ssh: 'rsh', dryRun: true },
  ],
];
for (const [line, expected] of valid) {
  test(`perpetuum launch ${line} -- train mlr a`, () => {
    const { launch, wrapped } = launched(`launch ${line} -- train mlr a --threads 3`);
    const rest = ['train', 'mlr', 'a', '--threads', '3'];
    assert.equal(jsonRoundTrip(launch), jsonRoundTrip({ ...plain, ...expected, line: rest }));
    assert.equal([wrapped.job.command, wrapped.threads], ['train', 3]);
  });
}

test('launch: the -- separator is optional, because PowerShell strips it', () => {
  const { launch, wrapped } = launched('launch --quiet --local 2 train mlr a --threads 3');
  assert.equal([launch.hosts, launch.line[0]], [{ kind: 'local', size: 2 }, 'train']);
  assert.equal([wrapped.job.command, wrapped.threads], ['train', 3]);
});

test('launch: merges output flags from both sides of --, and keeps the job deadline', () => {
  const { wrapped } = launched('--quiet launch --local 2 -- train mlr a --json --deadline 2');
  assert.equal(wrapped.view, {
    json: true,
    details: false,
    quiet: true,
    verbose: false,
    noColor: false,
  });
  assert.is(wrapped.deadlineMs, 2000);
});

test('--join-timeout is parsed as seconds', () => {
  const { wrapped } = launched('launch --local 2 --join-timeout 90 -- train mlr a');
  assert.is(wrapped.join?.joinTimeoutMs, 90_000);
  const found = request('train mlr a --join-timeout 0.5');
  assert.is(found.kind === 'job' && found.join?.joinTimeoutMs, 500);
});

test('train: parses the options for joining a cluster', () => {
  const line = 'train mlr a --host-rank 1 --world-size 2 --master h:9 --secret f --insecure';
  const found = request(line);
  assert.equal(jsonRoundTrip(found.kind === 'job' && found.join), {
    rank: 1,
    size: 2,
    master: 'h:9',
    secret: 'f',
    insecure: true,
  });
});

const example = 'for example perpetuum launch --local 2 -- train mlr data.csv';
const needsHosts =
  'perpetuum launch needs one of --local N, -H a:2,b:2, --hosts FILE and --kubernetes N';
const elsewhere = `${example}; other commands run on one machine, without launch`;
const invalid: readonly (readonly [string, string, string])[] = [
  [
    'launch',
    'perpetuum launch needs a train, predict, evaluate or recommend command after --',
    example,
  ],
  [
    'launch --local 2',
    'perpetuum launch needs a train, predict, evaluate or recommend command after --',
    example,
  ],
  [
    'launch --local 2 --',
    'perpetuum launch needs a train, predict, evaluate or recommend command after --',
    example,
  ],
  ['launch train mlr a', `${needsHosts}, got none`, example],
  [
    'launch --local 2 mlr a',
    'perpetuum launch launches train, predict, evaluate or recommend, got "mlr"',
    elsewhere,
  ],
  ['launch x -- train mlr a', 'perpetuum launch takes no arguments before --, got "x"', example],
  ['launch -- train mlr a', `${needsHosts}, got none`, example],
  ['launch --local 2 -H a -- train mlr a', `${needsHosts}, got 2`, example],
  [
    'launch --local 2 -- explain m a',
    'perpetuum launch launches train, predict, evaluate or recommend, got "explain"',
    elsewhere,
  ],
  ...['predict m a', 'predict m a --out p.csv'].map(
    (line) =>
      [
        `launch --local 2 -- ${line}`,
        'predict on several hosts needs --out FOLDER/, since each host writes its own parts',
        'end the name with a slash: --out scores/ or --out s3://bucket/scores/',
      ] as const,
  ),
  [
    'launch --local 2 -- recommend m --user a --out top/',
    'recommend on several hosts needs --all-users',
    'for single users or items, run it on one machine, without launch',
  ],
  [
    'launch --local 0 -- train mlr a',
    '--local must be an integer from 1 to 64, got "0"',
    'perpetuum launch --help explains all options',
  ],
  [
    'launch --local 2 --port 70000 -- train mlr a',
    '--port must be an integer from 1 to 65535, got "70000"',
    'perpetuum launch --help explains all options',
  ],
  [
    'launch --slurm -- train mlr a',
    'perpetuum launch has no --slurm',
    'under srun, perpetuum train joins the other ranks automatically',
  ],
  [
    'launch --locl 2 -- train mlr a',
    'perpetuum launch has no option --locl: did you mean --local?',
    'perpetuum launch --help lists the options',
  ],
  [
    'launch --local 2 -- train mlr a --host-rank 1',
    '--host-rank is set by launch itself',
    'remove --host-rank',
  ],
  [
    'launch --local 2 -- train mlr a --secret s',
    '--secret is an option of launch',
    'put it before --',
  ],
  [
    'launch --local 2 -- train mrl a',
    'unknown model "mrl": did you mean mlr?',
    'perpetuum models lists the models\nthe path of a custom algorithm ends in .js, .mjs or .ts',
  ],
];
for (const [line, wrong, next] of invalid) {
  test(`perpetuum ${line} is rejected`, () => {
    try {
      request(line);
    } catch (thrown) {
      assert.ok(thrown instanceof SystemError && thrown.code === 'ERR_CONFIG', String(thrown));
      assert.is(thrown.message, `${wrong}\n${next}`);
      return;
    }
    assert.unreachable('it was accepted');
  });
}

test.run();
