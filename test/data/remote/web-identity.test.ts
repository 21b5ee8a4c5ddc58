// Credentials from a web identity token, with a token service and a bucket on loopback.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openConnection } from '../../../src/data/remote/connection.ts';
import { resolveAwsAccount } from '../../../src/data/remote/credentials.ts';
import { assumeRole } from '../../../src/data/remote/web-identity.ts';
import { withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';

const formatKeys = (id: string) =>
  `<AccessKeyId>${id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t+/=</SessionToken>`;

test('explicit keys take precedence, and the token of a private store never goes to Amazon', () => {
  const identity = { AWS_ROLE_ARN: 'role', AWS_WEB_IDENTITY_TOKEN_FILE: 'token' };
  const findService = (env: object) =>
    resolveAwsAccount({ ...identity, ...env }, () => '').webIdentity?.endpoint;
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

test.run();
