// Which server gets the requests for s3://, and how it is reached. All servers here are on loopback.
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { resolveAwsAccount } from '../../../src/data/remote/credentials.ts';
import type { Environment } from '../../../src/data/remote/aws-settings.ts';
import { fetchText } from '../../../src/data/remote/folder.ts';
import { objectUrl } from '../../../src/data/remote/target.ts';
import { built, freePort, withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';

const resolve = (config: string, variables: Environment = {}) =>
  resolveAwsAccount({ HOME: '/ada', ...variables }, (path) =>
    path === join('/ada/.aws/config') ? config : '',
  );

const services = `[default]
endpoint_url = https://general
services = own # a comment
[services  own]
dynamodb =
  endpoint_url = https://other
s3 =
  endpoint_url = https://specific
`;

test('endpoint: precedence is environment, then services section, then profile', () => {
  assert.is(resolve(services).endpoint, 'https://specific');
  assert.is(resolve(`\ufeff${services.replaceAll('\n', '\r\n')}`).endpoint, 'https://specific');
  assert.is(resolve(services, { AWS_CONFIG_FILE: '~/.aws/config' }).endpoint, 'https://specific');
  assert.is(resolve(services, { AWS_ENDPOINT_URL: 'https://a' }).endpoint, 'https://a');
  assert.is(resolve(services.replace('s3 =', 'sqs =')).endpoint, 'https://general');
  assert.is(
    resolve('[profile "a b"]\n  endpoint_url: https://c', { AWS_PROFILE: 'a b' }).endpoint,
    'https://c',
  );
  assert.is(resolve(services, { AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'true' }).endpoint, undefined);
  const fips = resolve('[default]\nuse_fips_endpoint = true', {
    AWS_USE_DUALSTACK_ENDPOINT: 'true',
  });
  const { host } = objectUrl('b', 'k', { ...fips, region: 'us-east-2' });
  assert.is(host, 'b.s3-fips.dualstack.us-east-2.amazonaws.com');
});

test('endpoint: an invalid setting is an error', () => {
  const keys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const cases: readonly (readonly [string, Environment?])[] = [
    ['[default]\nservices = absent'],
    ['[default]\nservices = own\n[services own]\nendpoint_url = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 =\nendpoint_url = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 =\n  endpoint = https://a'],
    ['[default]\ns3 =\n  endpoint_url = https://a'],
    ['[default]\nendpoint-url = https://a'],
    ['[default]\nendpoint_url ='],
    ['[profile work]\nendpoint_url = https://a', { ...keys, AWS_PROFILE: 'wrok' }],
    ['', { AWS_ENDPOINT_URL: 'localhost:9000' }],
    ['', { AWS_ENDPOINT_URL_S3: 'https://ada:SECRET@a' }],
    ['', { AWS_S3_ENDPOINT: 'https://a' }],
  ];
  const isRefusal = (error: Error & { code: string }) =>
    error.code === 'ERR_CONFIG' && !error.message.includes('SECRET');
  for (const given of cases)
    assert.throws(() => resolve(...given), isRefusal, JSON.stringify(given));
  assert.is(resolve('[default]\nsts_regional_endpoints = regional').endpoint, undefined);
});

test('endpoint: AWS_CA_BUNDLE makes a private certificate trusted', () =>
  withFolder(async (folder) => {
    const [key, cert] = [join(folder, 'key'), join(folder, 'cert')];
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1';
    if (spawnSync('openssl', [...request.split(' '), '-keyout', key, '-out', cert]).status !== 0)
      return;
    const server = createServer(
      { key: readFileSync(key), cert: readFileSync(cert) },
      (_, response) => response.end('text'),
    );
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    const variables = createBucketVariables(
      `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    );
    const read = (AWS_CA_BUNDLE: string) =>
      withVariables({ ...variables, AWS_CA_BUNDLE }, () => fetchText('s3://b', 'a')).catch(String);
    const answers = [await read(''), await read(key), await read(cert)];
    server.close();
    assert.match(answers[0]!, /self.signed/);
    assert.match(answers[1]!, 'must name a file of PEM certificates');
    assert.is(answers[2], 'text');
  }));

test('endpoint: with --use-env-proxy requests go through the proxy', async () => {
  if (!process.allowedNodeEnvironmentFlags.has('--use-env-proxy')) return;
  const proxy = await serveFiles();
  const endpoint = `http://127.0.0.1:${await freePort()}`;
  proxy.files.set(`${endpoint}/b/data.csv`, Buffer.from('x,y\n1,2\n3,4\n'));
  const env = { ...createBucketVariables(endpoint), HTTP_PROXY: proxy.url };
  const words = ['--use-env-proxy', built('cli.js'), 'inspect', 's3://b/data.csv'];
  await promisify(execFile)(process.execPath, words, { env }).finally(() => proxy.close());
  assert.ok(proxy.requests.length > 0);
});

test.run();
