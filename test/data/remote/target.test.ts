// Remote requests: endpoint resolution, signing and URL redaction.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { redactAddress, redactSecrets } from '../../../src/base/files/address.ts';
import { resolveAwsAccount } from '../../../src/data/remote/credentials.ts';
import type { Environment } from '../../../src/data/remote/aws-settings.ts';
import { objectUrl, resolveTarget } from '../../../src/data/remote/target.ts';
import { computeSignature } from '../../oracle/signature.ts';

const keys = { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'sec/ret+key' };

const files: Readonly<Record<string, string>> = {
  '/ada/.aws/credentials': `[default]
aws_access_key_id = FIRST
aws_secret_access_key = one
# [hidden]
[work]
aws_access_key_id=SECOND
aws_secret_access_key=two
aws_session_token=token==
`,
  '/ada/.aws/config': `[default]
region = eu-west-1
s3 =
  region = nested
[profile work]
region = ap-south-1
endpoint_url = https://minio.example:9000
[profile sso]
sso_session = corporate
`,
};
const account = (variables: Environment) =>
  resolveAwsAccount(
    { HOME: '/ada', ...variables },
    (path) => files[path.replaceAll('\\', '/')] ?? '',
  );

test('credentials: environment variables take precedence over the profile', () => {
  const own = { AWS_ACCESS_KEY_ID: 'OWN', AWS_SECRET_ACCESS_KEY: 'three', AWS_PROFILE: 'work' };
  assert.equal(account(own).keys, { accessKeyId: 'OWN', secretAccessKey: 'three' });
  assert.is(account(own).region, 'ap-south-1');
  assert.equal(account({}).keys, { accessKeyId: 'FIRST', secretAccessKey: 'one' });
  assert.is(account({}).region, 'eu-west-1');
  assert.is(account({}).endpoint, undefined);
  const work = account({ AWS_PROFILE: 'work', AWS_REGION: 'us-west-2' });
  const second = { accessKeyId: 'SECOND', secretAccessKey: 'two', sessionToken: 'token==' };
  assert.equal(work.keys, second);
  assert.is(work.region, 'us-west-2');
  assert.is(work.endpoint, 'https://minio.example:9000');
  const ours = account({ AWS_ENDPOINT_URL: 'http://a', AWS_ENDPOINT_URL_S3: 'http://b' });
  assert.is(ours.endpoint, 'http://b');
});

test('credentials: none are found for unsupported sign-in methods or without a home', () => {
  const sso = account({ AWS_PROFILE: 'sso' });
  assert.is(sso.keys, undefined);
  assert.match(sso.exportCommand, 'aws configure export-credentials --profile sso --format');
  const nowhere = resolveAwsAccount({}, (path) => assert.unreachable(`reads ${path}`) as never);
  assert.is(nowhere.keys, undefined);
  assert.throws(
    () => account({ AWS_PROFILE: 'wrok' }),
    /AWS_PROFILE must name a profile in .*wrok/,
  );
});

test('s3:// URLs resolve to AWS or to a custom endpoint', () => {
  const href = (bucket: string, key: string, region: string, endpoint?: string) =>
    objectUrl(bucket, key, { region, endpoint }).href;
  assert.is(
    href('b', "a/c d+é (1)!'*.csv", 'eu-west-1'),
    'https://b.s3.eu-west-1.amazonaws.com/a/c%20d%2B%C3%A9%20%281%29%21%27%2A.csv',
  );
  assert.is(href('a.b', 'c', 'us-east-1'), 'https://s3.us-east-1.amazonaws.com/a.b/c');
  assert.is(href('b', 'c', 'cn-north-1'), 'https://b.s3.cn-north-1.amazonaws.com.cn/c');
  assert.is(href('b', 'c?d', 'auto', 'https://r2.example/'), 'https://r2.example/b/c%3Fd');
});

test('request signatures match those of AWS', async () => {
  // The first example of "Signature Calculations for the Authorization Header" in Amazon's documentation.
  const scope = 'AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request';
  const example = {
    host: 'examplebucket.s3.amazonaws.com',
    range: 'bytes=0-9',
    'x-amz-content-sha256': 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
    'x-amz-date': '20130524T000000Z',
    authorization: `AWS4-HMAC-SHA256 Credential=${scope},SignedHeaders=host;range;x-amz-content-sha256;x-amz-date`,
  };
  assert.is(
    computeSignature(
      { method: 'GET', path: '/test.txt', headers: example },
      'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
    ),
    'f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41',
  );
  const exportCommand = '';
  for (const key of ['data.csv', "a b/c+d=e%20é!*'(1).csv", 'what?#&.csv']) {
    const own = { keys: { ...keys, sessionToken: 'to+ken/==' }, region: 'eu-west-1' };
    const target = resolveTarget(`s3://bucket/${key}`, () => ({
      ...own,
      endpoint: undefined,
      exportCommand,
    }));
    const { url, headers } = await target.sign('GET', { range: 'bytes=0-0' });
    const received = { method: 'GET', path: url.pathname, headers: { ...headers, host: url.host } };
    const expected = computeSignature(received, keys.secretAccessKey);
    assert.ok(headers['authorization']?.endsWith(`Signature=${expected}`), key);
    assert.is(headers['x-amz-security-token'], 'to+ken/==');
  }
});

test('the region of a bucket is discovered from the error response', async () => {
  const none = { keys: undefined, region: undefined, endpoint: undefined, exportCommand: 'EXPORT' };
  const target = resolveTarget('s3://bucket/a.csv', () => none);
  const refusal = { status: 301, headers: { 'x-amz-bucket-region': 'eu-north-1' } };
  assert.ok(target.applyRedirect(refusal));
  assert.not(target.applyRedirect(refusal), 'it is there already');
  const { url, headers } = await target.sign('GET', {});
  assert.is(url.host, 'bucket.s3.eu-north-1.amazonaws.com');
  assert.equal(headers, {}, 'public buckets take requests without a signature');
  assert.match(target.remedy, /no credentials were found.*EXPORT/);
});

test('secrets are redacted from URLs', () => {
  const secret = 'https://ada:pass@host/a/b.csv?X-Amz-Signature=abc#d';
  assert.is(redactAddress(secret), 'https://host/a/b.csv');
  assert.is(redactAddress('s3://KEY:SECRET@bucket/a?b.csv'), 's3://bucket/a?b.csv');
  assert.is(redactAddress('data/a?b.csv'), 'data/a?b.csv');
  assert.is(redactSecrets(`--test=${secret}`), '--test=https://host/a/b.csv');
});

test('unsupported URLs are rejected with advice', () => {
  const refused = (address: string) => {
    try {
      resolveTarget(address, () => account({}));
    } catch (error) {
      return (error as Error).message;
    }
    return 'accepted';
  };
  assert.match(
    refused('http://data.example/a.csv?key=1'),
    /a\.csv: http:\/\/ is only allowed for .*\n.*https:/,
  );
  assert.match(refused('gs://bucket/a.csv'), /begins with https:\/\/ or s3:\/\//);
  assert.match(refused('s3://bucket'), /must name a file/);
  assert.match(refused('s3://bucket/folder/'), /must name a file/);
  assert.is(refused('http://localhost:8000/a.csv'), 'accepted');
  const far = resolveTarget('https://data.example/a', () => account({}));
  const moved = (location: string) => ({ status: 302, headers: { location } });
  assert.throws(() => far.applyRedirect(moved('http://localhost/a')), /without TLS/);
  assert.ok(far.applyRedirect(moved('https://other.example/b?signed=1')));
});

test.run();
