// No test, example of the manual or benchmark may ask the machine's metadata service for AWS credentials.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isolatedAwsVariables } from './helpers/aws-variables.ts';
import { readTree } from './helpers/source-tree.ts';

/** Files whose environments are merged into the process's, or are those of other programs. */
const exceptions = [
  'bench/scale-out/peers.ts',
  'bench/weak-scaling.bench.ts',
  'test/helpers/drivers.ts',
];

const inherits =
  /\.\.\.(process\.env|env|isolatedAwsVariables|createBucketVariables)\b|METADATA_DISABLED: 'true'/;

/** True if the code starts a process without the runner's variables: by an `env` object, `env -i`, or an SSH server. */
function hasFreshEnvironment(text: string): boolean {
  const objects = text.match(/\benv(: | = )\{(?! (memory|touch)\b)[^;]*/g) ?? [];
  if (objects.some((object) => !inherits.test(object))) return true;
  return (
    /\benv(', '| )-i\b|AuthorizedKeysFile/.test(text) && !/\(.*isolatedAwsVariables/.test(text)
  );
}

const files = readTree().filter(
  ({ path }) => /^(test|bench|build)\/.*\.(ts|mjs)$/.test(path) && !path.includes('tidy-environ'),
);

test('the runner switches instance metadata off, and hides the AWS settings of the machine', () => {
  const inherited = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));
  assert.equal(Object.fromEntries(inherited), isolatedAwsVariables);
});

test('the scan finds a fresh environment', () => {
  for (const code of ['spawn(a, { env: { PATH } });', 'const env = {};', "run('env', '-i');"])
    assert.ok(hasFreshEnvironment(code), code);
  assert.not(hasFreshEnvironment('spawn(a, { env: { ...process.env, PATH } });'));
});

test('every child process inherits these variables', () => {
  const found = files.filter(({ text }) => hasFreshEnvironment(text)).map(({ path }) => path);
  assert.equal(found, exceptions);
});

test('no test has a setting that leads to a metadata address in spite of them', () => {
  const setting = /Ec2InstanceMetadata|CREDENTIALS_RELATIVE_URI|169\.254\.(169|170)\./;
  const found = files.filter(({ text }) => setting.test(text)).map(({ path }) => path);
  assert.equal(found, []);
});

test.run();
