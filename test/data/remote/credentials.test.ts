// Who signs requests to S3, for every source of credentials but the instance role, which no test may ask for.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openConnection } from '../../../src/data/remote/connection.ts';
import { chooseIdentity } from '../../../src/data/remote/credentials.ts';
import { removeFile } from '../../../src/data/remote/folder.ts';
import { secret, withAwsMock, type AwsMock } from '../../helpers/aws-mock.ts';
import { built } from '../../helpers/command.ts';
import { withVariables } from '../../helpers/file-server.ts';
import { withLimits } from '../../helpers/filled-model.ts';

const envKeys = { AWS_ACCESS_KEY_ID: 'ENV', AWS_SECRET_ACCESS_KEY: secret };
const formatKeys = (id: string) => `aws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`;

const webIdentity = (mock: AwsMock) => ({
  AWS_ROLE_ARN: 'pod',
  AWS_WEB_IDENTITY_TOKEN_FILE: mock.write('token', secret),
});

const container = (mock: AwsMock) => ({
  AWS_CONTAINER_CREDENTIALS_FULL_URI: `${mock.server.url}/agent`,
  AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: mock.write('agent-token', 'first'),
});

/** The line of a profile that runs this script. */
const formatProcess = (mock: AwsMock, script: string) =>
  `credential_process = "${process.execPath}" "${mock.write('keys.cjs', script)}" ${secret}\n`;

const printKeys = `console.log(JSON.stringify({ Version: 1, AccessKeyId: 'PROGRAM', SecretAccessKey: 's' }))`;

const ssoProfile = `sso_session = corp\nsso_account_id = 1\nsso_role_name = reader
[sso-session corp]\nsso_region = eu-west-1\nsso_start_url = https://corp.test\n`;

/** Stores a token as `aws sso login` does. */
function signIn(mock: AwsMock, minutes: number, more = {}) {
  const expiresAt = new Date(Date.now() + minutes * 60_000);
  const name = createHash('sha1').update('corp').digest('hex');
  mock.write(
    `.aws/sso/cache/${name}.json`,
    JSON.stringify({ accessToken: 'bearer', expiresAt, ...more }),
  );
}

/** Reads, and compares the requests since the last call. */
async function expectRequests(mock: AwsMock, variables: Record<string, string>, expected: string) {
  assert.is(await mock.read(variables), 'rows');
  assert.is(mock.log.splice(0).join(', '), expected);
}

function expectError(outcome: string, pattern: RegExp) {
  assert.match(outcome, /^ERR_(CONFIG|DATA) /, outcome);
  assert.match(outcome, pattern, outcome);
  assert.not.match(outcome, secret, outcome);
}

test('keys in the environment come first, then the profile, a web identity and the container', () =>
  withAwsMock(async (mock) => {
    mock.write('credentials', `[work]\n${formatKeys('WORK')}`);
    const [agent, web, profile] = [container(mock), webIdentity(mock), { AWS_PROFILE: 'work' }];
    await expectRequests(mock, { ...agent, ...web, ...profile, ...envKeys }, 's3 ENV');
    await expectRequests(mock, { ...agent, ...web, ...profile }, 's3 WORK');
    await expectRequests(mock, { AWS_DEFAULT_PROFILE: 'work' }, 's3 WORK');
    await expectRequests(mock, { ...agent, ...web }, 'sts -, s3 KEY1');
    await expectRequests(mock, agent, 's3 -, agent first, s3 KEY2');
    await expectRequests(mock, agent, 's3 KEY2');
    assert.is(mock.server.requests.at(-1).headers['x-amz-security-token'], secret);
  }));

test('a public bucket is read without credentials, and without a search for them', () =>
  withAwsMock(async (mock) => {
    mock.write('config', '[default]\nregion = eu-west-1');
    expectError(await mock.read(), /403 AccessDenied\nno credentials were found/);
    mock.log.length = 0;
    mock.isPublic = true;
    await expectRequests(mock, {}, 's3 -');
    await expectRequests(mock, container(mock), 's3 -');
  }));

test('a write is signed by the container role at once', () =>
  withAwsMock(async (mock) => {
    await withVariables(container(mock), () => removeFile('s3://lake', 'a.csv'));
    assert.equal(mock.log, ['agent first', 's3 KEY1']);
  }));

test('credentials are shared by concurrent requests, and renewed with the rotated token when they expire', () =>
  withAwsMock(async (mock) => {
    mock.write(
      'config',
      `[default]\nrole_arn = pod\nweb_identity_token_file = ${mock.write('token', 'old')}`,
    );
    assert.equal(await Promise.all([mock.read(), mock.read()]), ['rows', 'rows']);
    assert.equal(mock.log.splice(0), ['sts -', 's3 KEY1', 's3 KEY1']);
    mock.write('token', 'new');
    mock.expiredKeys.add('KEY1');
    mock.lifetimeMs = 30_000;
    await expectRequests(mock, {}, 's3 KEY1, sts -, s3 KEY2');
    mock.errors['sts'] = ['400 Unavailable'];
    await expectRequests(mock, {}, 'sts -, s3 KEY2');
    mock.expiredKeys.add('KEY2');
    await expectRequests(mock, {}, 's3 KEY2, sts -, s3 KEY3');
    await expectRequests(mock, {}, 'sts -, s3 KEY4');
    assert.equal(
      mock.forms.map((form) => form.get('WebIdentityToken')),
      ['old', 'new', 'new', 'new'],
    );
  }));

test('a profile that names a missing sso-session is an error that names it', () =>
  withAwsMock(async (mock) => {
    mock.write('config', `[default]\n${ssoProfile.replace('session corp', 'session other')}`);
    expectError(await mock.read(), /has no section \[sso-session corp\]/);
    await expectRequests(mock, envKeys, 's3 ENV');
  }));

test('keys that another program renews in ~/.aws are read again, and expired keys are an error', () =>
  withAwsMock(async (mock) => {
    mock.write('credentials', `[default]\n${formatKeys('OLD')}`);
    await expectRequests(mock, {}, 's3 OLD');
    mock.write('credentials', `[default]\n${formatKeys('NEW')}`);
    await expectRequests(mock, {}, 's3 NEW');
    mock.expiredKeys.add('NEW').add('ENV');
    expectError(await mock.read(), /the credentials have expired/);
    const exported = { ...envKeys, AWS_CREDENTIAL_EXPIRATION: '2020-01-01T00:00:00Z' };
    expectError(await mock.read(exported), /the credentials have expired/);
  }));

test('a profile gives the keys of its program, or its own in any spelling', () =>
  withAwsMock(async (mock) => {
    mock.write('config', `[profile tool]\n${formatProcess(mock, printKeys)}`);
    mock.write(
      'credentials',
      `[first]\n${formatKeys('FIRST')}[own]\n${formatKeys('OWN').toUpperCase()}aws_session_token: t==`,
    );
    await expectRequests(mock, { AWS_PROFILE: 'tool' }, 's3 PROGRAM');
    await expectRequests(mock, { AWS_PROFILE: 'own' }, 's3 OWN');
    assert.is(mock.server.requests.at(-1).headers['x-amz-security-token'], 't==');
  }));

test('a chain of roles is assumed from keys, a program, the environment or a container', () =>
  withAwsMock(async (mock) => {
    const roles = `[default]\nrole_arn = two\nsource_profile = first\nexternal_id = x\nrole_session_name = ada
duration_seconds = 900\n[profile first]\nrole_arn = one\n`;
    mock.write('config', `${roles}source_profile = base\n[profile base]\n${formatKeys('BASE')}`);
    mock.errors['sts'] = ['503 Unavailable', '400 Throttling', '400 IDPCommunicationError'];
    await expectRequests(mock, {}, `${'sts BASE, '.repeat(4)}sts KEY1, s3 KEY2`);
    const names = ['RoleArn', 'ExternalId', 'RoleSessionName', 'DurationSeconds'];
    assert.equal(
      names.map((name) => mock.forms[1]!.get(name)),
      ['two', 'x', 'ada', '900'],
    );
    mock.write(
      'config',
      `${roles}source_profile = base\n[profile base]\n${formatProcess(mock, printKeys)}`,
    );
    await expectRequests(mock, {}, 'sts PROGRAM, sts KEY3, s3 KEY4');
    mock.write('config', `${roles}credential_source = EcsContainer`);
    await expectRequests(mock, container(mock), 'agent first, sts KEY5, sts KEY6, s3 KEY7');
    mock.write('config', '[default]\nrole_arn = one\ncredential_source = Environment');
    await expectRequests(
      mock,
      { ...envKeys, AWS_REGION: '', AWS_DEFAULT_REGION: 'cn-north-1' },
      'sts ENV, s3 KEY8',
    );
    assert.match(mock.server.requests.at(-2).headers.authorization, '/cn-north-1/sts/');
  }));

test('single sign-on: a session is used and refreshed, and one that has ended names the command', () =>
  withAwsMock(async (mock) => {
    mock.write('config', `[profile work]\n${ssoProfile}`);
    const work = { AWS_PROFILE: 'work' };
    const login = /run aws sso login --profile work/;
    expectError(await mock.read(work), login);
    signIn(mock, -1);
    expectError(await mock.read(work), login);
    signIn(mock, 60);
    await expectRequests(mock, work, 'sso bearer, s3 KEY1');
    signIn(mock, -1, { clientId: 'a', clientSecret: secret, refreshToken: secret });
    mock.expiredKeys.add('KEY1');
    await expectRequests(mock, work, 's3 KEY1, oidc -, sso renewed, s3 KEY3');
    mock.expiredKeys.add('KEY3');
    mock.errors['sso'] = ['401 UnauthorizedException'];
    expectError(await mock.read(work), /UnauthorizedException\nrun aws sso login/);
  }));

test('a profile that fails is an error without secrets, and no other identity takes its place', () =>
  withAwsMock(async (mock) => {
    const base = `[profile base]\n${formatKeys('BASE')}`;
    const cases: readonly (readonly [() => string, RegExp])[] = [
      [() => formatProcess(mock, `console.error('${secret}'); process.exit(1)`), /Command failed/],
      [() => formatProcess(mock, `console.log('${secret}')`), /invalid JSON/],
      [() => 'role_arn = r\nsource_profile = base', /403 AccessDenied/],
      [() => 'role_arn = r\nsource_profile = absent', /Could not resolve/],
      [() => 'role_arn = r\nsource_profile = default', /cycle/],
      [() => 'role_arn = r\nsource_profile = base\nmfa_serial = 1', /export-credentials/],
      [() => 'role_arn = r\ncredential_source = Other', /Unsupported credential source/],
      [() => 'role_arn = r\nweb_identity_token_file = absent', /ENOENT absent/],
      [() => `role_arn = r\n${formatKeys('OWN')}`, /needs exactly one source/],
      [() => 'login_session = ada', /the AWS profile "default" gave no credentials/],
    ];
    mock.errors['sts'] = ['403 AccessDenied'];
    for (const [format, pattern] of cases) {
      mock.write('config', `[default]\n${format()}\n${base}`);
      expectError(await mock.read(container(mock)), pattern);
    }
    assert.equal(mock.log, ['sts BASE']);
    expectError(
      await mock.read({ AWS_PROFILE: 'wrok' }),
      /AWS_PROFILE must name a profile in .*wrok/,
    );
  }));

test('a stale token is sent again; a refused one and a broken agent are errors without secrets', () =>
  withAwsMock(async (mock) => {
    mock.errors['sts'] = ['403 AccessDenied'];
    expectError(
      await mock.read(webIdentity(mock)),
      /403 AccessDenied\n.*trusts this service account/,
    );
    mock.errors['sts'] = ['400 InvalidIdentityToken', '400 ExpiredTokenException'];
    mock.log.length = 0;
    await expectRequests(mock, webIdentity(mock), 'sts -, sts -, sts -, s3 KEY1');
    mock.errors['agent'] = Array.from({ length: 5 }, () => '200');
    expectError(await mock.read(container(mock)), /the container role gave no credentials/);
  }));

test('the token of a private store goes only to a token service that is named', async () => {
  const web = { AWS_ROLE_ARN: 'pod', AWS_WEB_IDENTITY_TOKEN_FILE: 'token' };
  const settings = {
    env: web,
    profileName: 'default',
    profile: {},
    services: {},
    notes: new Set(),
  };
  // In place of the SDK, which would go to Amazon if this broke.
  const sdk = {
    defaultProvider: (options) => () =>
      Promise.resolve('sent').then(options.roleAssumerWithWebIdentity),
  };
  const ask = (endpoint?: string) =>
    chooseIdentity(sdk, settings, { endpoint }).getKeys().catch(String);
  assert.match(await ask('https://store.test'), 'set it in AWS_ENDPOINT_URL_STS');
  assert.is(await ask(), 'sent');
});

test('a token service that stays silent is retried, and then named', () =>
  withAwsMock(async (mock) => {
    mock.server.fault = () => true;
    const hasty = { credentialsRequestMs: 50, remotePauseMinMs: 1, remoteStallMs: 0 };
    const outcome = await withLimits(hasty, () => mock.read(webIdentity(mock)));
    expectError(
      outcome,
      /the role pod gave no credentials: .*(Timeout|TIMEDOUT).*\ncheck the address and the network/,
    );
  }));

test('a credentials program that waits can be aborted, and has a time limit', () =>
  withAwsMock(async (mock) => {
    const script = `setInterval(() => require('fs').existsSync(__filename) || process.exit(1), 20)`;
    mock.write('config', `[default]\n${formatProcess(mock, script)}`);
    expectError(await withLimits({ credentialsWaitMs: 50 }, () => mock.read()), /within 0.05 s/);
    const abort = new AbortController();
    const connection = openConnection('s3://lake/a.csv', abort.signal);
    const sent = connection
      .send(
        () => ({ method: 'GET' }),
        () => Promise.resolve(''),
      )
      .catch(String);
    await sleep(50);
    abort.abort();
    assert.match(await sent, 'aborted');
  }));

test('the command assumes a role without a word of the SDK', () =>
  withAwsMock(async (mock) => {
    mock.server.files.set('/lake/b.csv', Buffer.from('x,y\n1,2\n3,4\n'));
    const env = { ...process.env, ...webIdentity(mock) };
    const words = [built('cli.js'), 'inspect', 's3://lake/b.csv'];
    const { stderr } = await promisify(execFile)(process.execPath, words, { env });
    assert.is(stderr, '');
    assert.equal(mock.log.slice(0, 2), ['sts -', 's3 KEY1']);
  }));

test.run();
