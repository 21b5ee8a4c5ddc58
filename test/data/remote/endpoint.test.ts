// Which server gets the requests for s3://, and how it is reached. All servers here are on loopback.
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readAwsAccount } from '../../../src/data/remote/account.ts';
import { fetchText } from '../../../src/data/remote/folder.ts';
import { resolveTarget } from '../../../src/data/remote/target.ts';
import { withAwsSettings, type Variables } from '../../helpers/aws-mock.ts';
import { built, freePort, withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';

/** The URL of an object, or the error. No request is sent. */
const locate = (config: string, variables: Variables = {}, bucket = 'b') =>
  withAwsSettings(config, variables, async () => {
    const target = await resolveTarget(`s3://${bucket}/k`);
    return (await target.sign('GET', {})).url.href;
  }).catch((error: NodeJS.ErrnoException) => `${error.code} ${error.message}`);

const formatProfile = (...lines: string[]) =>
  ['[default]', ...lines.map((line) => line.replace(/^s3\./, 's3 =\n  '))].join('\n');

const services = `[default]
endpoint_url = https://general
services = own # a comment
[services  own]
dynamodb =
  endpoint_url = https://other
s3 =
  endpoint_url = https://specific
`;

test('endpoint: precedence is environment, then services section, then profile', async () => {
  const cases: readonly (readonly [host: string, config: string, Variables?])[] = [
    ['specific', services],
    ['specific', `\ufeff${services.replaceAll('\n', '\r\n')}`],
    ['specific', services, { AWS_CONFIG_FILE: '~/config' }],
    ['a', services, { AWS_ENDPOINT_URL: 'https://a' }],
    ['c', services, { AWS_ENDPOINT_URL: 'https://a', AWS_ENDPOINT_URL_S3: 'https://c' }],
    ['general', services.replace('s3 =', 'sqs =')],
    ['c', '[profile "a b"]\n  Endpoint_URL: https://c', { AWS_PROFILE: 'a b' }],
  ];
  for (const [host, ...given] of cases) assert.is(await locate(...given), `https://${host}/b/k`);
});

test("endpoint: each setting selects one of Amazon's hosts", async () => {
  const cases: readonly (readonly [host: string, config: string, Variables?])[] = [
    ['s3.us-east-1.amazonaws.com', services, { AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'true' }],
    ['s3.us-east-1.amazonaws.com', formatProfile('s3.region = nested')],
    ['s3.eusc-de-east-1.amazonaws.eu', formatProfile('region = eusc-de-east-1')],
    [
      's3.cn-north-1.amazonaws.com.cn',
      formatProfile('region = a'),
      { AWS_DEFAULT_REGION: 'cn-north-1' },
    ],
    ['s3.eu-west-1.amazonaws.com', '', { AWS_REGION: 'eu-west-1', AWS_DEFAULT_REGION: 'a' }],
    [
      's3-fips.dualstack.us-east-1.amazonaws.com',
      formatProfile('use_fips_endpoint = true'),
      { AWS_USE_DUALSTACK_ENDPOINT: 'TRUE' },
    ],
    ['s3.dualstack.us-east-1.amazonaws.com', formatProfile('s3.use_dualstack_endpoint = true')],
    ['s3-accelerate.amazonaws.com', formatProfile('s3.use_accelerate_endpoint = true')],
    ['s3.amazonaws.com', '', { AWS_S3_US_EAST_1_REGIONAL_ENDPOINT: 'legacy' }],
  ];
  for (const [host, ...given] of cases) assert.is(await locate(...given), `https://b.${host}/k`);
});

test('endpoint: the bucket goes into the host name only where it can', async () => {
  const store = 'https://store.test';
  const virtual = (url: string) => [`endpoint_url = ${url}`, 's3.addressing_style = virtual'];
  const fast = 's3.use_accelerate_endpoint = true';
  const cases: readonly (readonly [lines: string[], bucket: string, shown: string])[] = [
    [['s3.addressing_style = path'], 'lake', 'https://s3.us-east-1.amazonaws.com/lake/k'],
    [[], 'Old_Name', 'https://s3.us-east-1.amazonaws.com/Old_Name/k'],
    [[], 'a.b', 'https://s3.us-east-1.amazonaws.com/a.b/k'],
    [virtual(`${store}:9/s3/`), 'lake', 'https://lake.store.test:9/s3/k'],
    [virtual(store), 'a.b', `${store}/a.b/k`],
    [virtual('http://127.0.0.1:9'), 'lake', 'http://127.0.0.1:9/lake/k'],
    [virtual('http://[::1]:9'), 'lake', 'http://[::1]:9/lake/k'],
    [[fast], 'a.b', 'use_accelerate_endpoint needs'],
    [[fast, 'use_fips_endpoint = true'], 'lake', 'cannot be combined'],
    [[], 'lake--use1-az4--x-s3', 'not supported'],
    [[], 'arn:aws:s3:us-east-1:1:accesspoint', 'not supported'],
  ];
  for (const [lines, bucket, shown] of cases)
    assert.match(await locate(formatProfile(...lines), {}, bucket), shown);
});

test('a setting that has no effect is named in a warning, and in the remedy', async () => {
  const keys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const web = { AWS_ROLE_ARN: 'r', AWS_WEB_IDENTITY_TOKEN_FILE: 't' };
  const cases: readonly (readonly [name: string, lines: string[], Variables?])[] = [
    ...Object.keys({ ...keys, ...web }).map((name) => [name, [], { [name]: 'x' }] as const),
    ['aws_access_key_id', ['aws_access_key_id = a']],
    ['role_arn own', ['role_arn = own'], keys],
    ['AWS_ROLE_ARN is not assumed', ['credential_process = absent'], web],
    ['use_fips_endpoint', ['endpoint_url = https://a', 'use_fips_endpoint = true']],
    ['AWS_USE_FIPS_ENDPOINT supports', [], { AWS_USE_FIPS_ENDPOINT: 'yes' }],
    ['s3.signature_version', ['s3.signature_version = s3']],
    ['supports sigv4;', [], { AWS_AUTH_SCHEME_PREFERENCE: 'sigv4a, sigv4' }],
  ];
  for (const [name, lines, variables = {}] of cases)
    await withAwsSettings(formatProfile(...lines), variables, async () => {
      assert.match((await readAwsAccount()).warning, name);
      assert.match((await resolveTarget('s3://b/k')).suggestRemedy(true), name);
    });
  for (const variables of [{}, keys, web])
    assert.is((await withAwsSettings('', variables, readAwsAccount)).warning, '');
});

test('endpoint: an invalid setting is an error', async () => {
  const keys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const cases: readonly (readonly [string, Variables?])[] = [
    ['[default]\nservices = absent'],
    ['[default]\nservices = own\n[services own]\nendpoint_url = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 =\nendpoint_url = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 = https://a'],
    ['[default]\nservices = own\n[services own]\ns3 =\n  endpoint = https://a'],
    ['[default]\ns3 =\n  endpoint_url = https://a'],
    ['[default]\nendpoint-url = https://a'],
    ['', { AWS_CONFIG_FILE: '.' }],
    ['[profile work]\nendpoint_url = https://a', { ...keys, AWS_PROFILE: 'wrok' }],
    ['', { AWS_ENDPOINT_URL: 'localhost:9000' }],
    ['', { AWS_ENDPOINT_URL_S3: 'https://ada:SECRET@a' }],
    ['', { AWS_S3_ENDPOINT: 'https://a' }],
  ];
  for (const given of cases)
    assert.match(await locate(...given), /^ERR_CONFIG (?![^]*SECRET)/, JSON.stringify(given));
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
      ({ method }, response) => response.writeHead(method === 'GET' ? 200 : 403).end('text'),
    );
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    const variables = createBucketVariables(
      `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    );
    const read = (AWS_CA_BUNDLE: string) =>
      withVariables({ ...variables, AWS_CA_BUNDLE }, () => fetchText('s3://b', 'a')).catch(String);
    const answers = [await read(''), await read(key), await read(cert)];
    const role = {
      ...variables,
      AWS_ACCESS_KEY_ID: '',
      AWS_SECRET_ACCESS_KEY: '',
      AWS_ENDPOINT_URL_STS: variables.AWS_ENDPOINT_URL_S3,
      AWS_ROLE_ARN: 'role',
      AWS_WEB_IDENTITY_TOKEN_FILE: cert,
    };
    for (const AWS_CA_BUNDLE of ['', cert])
      answers.push(
        await withVariables({ ...role, AWS_CA_BUNDLE }, () => fetchText('s3://b', 'a')).catch(
          String,
        ),
      );
    server.close();
    assert.match(answers[0]!, /self.signed/);
    assert.match(answers[1]!, 'must name a file of PEM certificates');
    assert.is(answers[2], 'text');
    assert.match(answers[3]!, /gave no credentials: .*SELF_SIGNED/);
    assert.match(answers[4]!, /gave no credentials: the server returned 403/);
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
