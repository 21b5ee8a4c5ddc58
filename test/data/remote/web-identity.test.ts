// Temporary credentials of a role, with a token service and a bucket on loopback.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openConnection } from '../../../src/data/remote/connection.ts';
import { resolveAwsAccount } from '../../../src/data/remote/credentials.ts';
import { fetchText } from '../../../src/data/remote/folder.ts';
import { assumeRole } from '../../../src/data/remote/role-sessions.ts';
import { withFolder } from '../../helpers/command.ts';
import { withLimits } from '../../helpers/filled-model.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';

const formatKeys = (id: string) =>
  `<AccessKeyId>${id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t+/=</SessionToken>`;

test('explicit keys take precedence, and the token of a private store never goes to Amazon', () => {
  const identity = { AWS_ROLE_ARN: 'role', AWS_WEB_IDENTITY_TOKEN_FILE: 'token' };
  const findService = (env: object) =>
    resolveAwsAccount({ ...identity, ...env }, () => '').role?.endpoint;
  assert.is(findService({ AWS_REGION: 'eu-west-1' }), 'https://sts.eu-west-1.amazonaws.com');
  assert.is(findService({ AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1' }), undefined);
  assert.is(findService({ AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' }), undefined);
});

test('credentials are cached, and renewed with the rotated token before they expire', () =>
  withFolder(async (folder) => {
    const identity = {
      endpoint: '',
      role: 'role',
      sessionName: 'test',
      tokenFile: join(folder, 'token'),
    };
    const ids = [];
    for (const minutes of [0, 20, 40]) {
      writeFileSync(identity.tokenFile, `token${minutes}\n`);
      const keys = await assumeRole(
        identity,
        (_, form) => Promise.resolve(formatKeys(form.get('WebIdentityToken')!)),
        minutes * 60_000,
      );
      ids.push(keys.accessKeyId);
    }
    assert.equal(ids, ['token0', 'token0', 'token40']);
  }));

test('a rejected token is reported, a busy service is retried, and requests use the temporary keys', () =>
  withFolder(async (folder) => {
    const server = await serveFiles({ 'lake/a.csv': 'rows' });
    const statuses = [403, 503, 200];
    server.fault = ({ method }, response) => {
      if (method === 'POST') response.writeHead(statuses.shift()!).end(formatKeys('TEMPORARY'));
      return method === 'POST';
    };
    writeFileSync(join(folder, 'token'), 'token');
    const variables = {
      ...createBucketVariables(server.url),
      AWS_ACCESS_KEY_ID: '',
      HOME: folder,
      AWS_ENDPOINT_URL_STS: server.url,
      AWS_ROLE_ARN: 'role',
      AWS_WEB_IDENTITY_TOKEN_FILE: join(folder, 'token'),
    };
    await withVariables(variables, async () => {
      const connection = openConnection('s3://lake/a.csv', new AbortController().signal);
      const read = () =>
        connection.send(
          () => ({ method: 'GET' }),
          ({ body }) => text(body),
        );
      assert.match(await read().catch(String), /403[^]*trusts this service account/);
      assert.equal(await Promise.all([read(), read()]), ['rows', 'rows']);
      connection.close();
    }).finally(() => server.close());
    const { headers } = server.requests.at(-1);
    assert.match(String(headers.authorization), 'Credential=TEMPORARY/');
    assert.equal([headers['x-amz-security-token'], server.requests.length], ['t+/=', 5]);
  }));

test('renewal follows the stated expiration, and may fail until then', async () => {
  const role = { endpoint: '', role: 'short', sessionName: 'test' };
  const ask = (minutes: number, isUp: boolean) => {
    const expiration = `<Expiration>${new Date((minutes + 10) * 60_000).toISOString()}</Expiration>`;
    const post = () =>
      isUp
        ? Promise.resolve(formatKeys(`${minutes}`) + expiration)
        : Promise.reject(new Error('down'));
    return assumeRole(role, post, minutes * 60_000).then((keys) => keys.accessKeyId, String);
  };
  assert.equal(
    [
      await ask(0, true),
      await ask(6, false),
      await ask(9, true),
      await ask(19, false),
      await ask(20, true),
    ],
    ['0', '0', '9', 'Error: down', '20'],
  );
});

const profiles = `[profile base]
aws_access_key_id = BASE
aws_secret_access_key = s
[profile first]
role_arn = one
source_profile = base
[profile second]
role_arn = two
source_profile = first
`;

test('a chain of roles is assumed, despite transient errors, and renewed after ExpiredToken', () =>
  withFolder(async (folder) => {
    const server = await serveFiles({ 'lake/a.csv': 'rows' });
    const errors = ['IDPCommunicationError', 'InvalidIdentityToken', '', '', 'ExpiredToken'];
    server.fault = ({ method }, response, count) => {
      const code = errors.shift();
      if (code) response.writeHead(400).end(`<Code>${code}</Code>`);
      else if (method === 'POST') response.end(formatKeys(`KEY${count}`));
      return response.writableEnded;
    };
    writeFileSync(join(folder, 'config'), profiles);
    const variables = {
      ...createBucketVariables(server.url),
      AWS_ACCESS_KEY_ID: '',
      HOME: folder,
      AWS_ENDPOINT_URL_STS: server.url,
      AWS_CONFIG_FILE: join(folder, 'config'),
      AWS_PROFILE: 'second',
    };
    const read = () => withLimits({ remotePauseMinMs: 1 }, () => fetchText('s3://lake', 'a.csv'));
    assert.is(await withVariables(variables, read).finally(server.close), 'rows');
    assert.equal(
      server.requests.map(({ headers }) =>
        /=(\w+)\/.*\/(\w+)\/aws4/.exec(headers.authorization!)!.slice(1).join(' '),
      ),
      ['BASE sts', 'BASE sts', 'BASE sts', 'KEY3 sts', 'KEY4 s3', 'KEY3 sts', 'KEY6 s3'],
    );
  }));

test("a profile's role_arn is assumed, refused, or named in a warning", () => {
  const local = {
    HOME: '/ada',
    AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1',
    AWS_ENDPOINT_URL_STS: 'http://127.0.0.1:1',
  };
  const resolve = (lines: string, env = {}) =>
    resolveAwsAccount({ ...local, ...env }, () => `${profiles}[default]\nrole_arn = own\n${lines}`);
  const keys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  assert.is(resolve('web_identity_token_file = token').role?.tokenFile, 'token');
  assert.is(resolve('credential_source = Environment', keys).role?.role, 'own');
  assert.match(resolve('source_profile = base', keys).warning!, 'role_arn own');
  for (const lines of [
    'aws_access_key_id = a\naws_secret_access_key = b',
    'source_profile = default',
    'source_profile = absent',
    'source_profile = base\nmfa_serial = 1',
    'credential_source = EcsContainer',
  ])
    assert.throws(() => resolve(lines), /role_arn own .* cannot be assumed/);
  assert.throws(
    () => resolve('source_profile = base', { AWS_ENDPOINT_URL_STS: '' }),
    /token service/,
  );
});

test.run();
