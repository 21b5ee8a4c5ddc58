// Remote requests: endpoint resolution, signing and URL redaction.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { redactAddress, redactSecrets } from '../../../src/base/files/address.ts';
import { resolveTarget } from '../../../src/data/remote/target.ts';
import { withAwsSettings } from '../../helpers/aws-mock.ts';
import { computeSignature } from '../../oracle/signature.ts';

const keys = { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'sec/ret+key' };

const resolve = (address: string) => withAwsSettings('', {}, () => resolveTarget(address));

test('the key of an object is percent-encoded', async () => {
  const { url } = await (await resolve("s3://b/a/c d+é (1)!'*?.csv")).sign('GET', {});
  assert.is(url.pathname, '/a/c%20d%2B%C3%A9%20%281%29%21%27%2A%3F.csv');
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
  for (const key of ['data.csv', "a b/c+d=e%20é!*'(1).csv", 'what?#&.csv']) {
    const target = await resolve(`s3://bucket/${key}`);
    const own = { ...keys, sessionToken: 'to+ken/==' };
    const { url, headers } = await target.sign('GET', { range: 'bytes=0-0' }, undefined, own);
    const received = { method: 'GET', path: url.pathname, headers: { ...headers, host: url.host } };
    const expected = computeSignature(received, keys.secretAccessKey);
    assert.ok(headers['authorization']?.endsWith(`Signature=${expected}`), key);
    assert.is(headers['x-amz-security-token'], 'to+ken/==');
  }
});

test('the region of a bucket is discovered from the error response', async () => {
  const target = await resolve('s3://bucket/a.csv');
  const refusal = { status: 301, headers: { 'x-amz-bucket-region': 'eu-north-1' } };
  assert.ok(target.applyRedirect(refusal));
  assert.not(target.applyRedirect(refusal), 'it is there already');
  const { url, headers } = await target.sign('GET', {});
  assert.is(url.host, 'bucket.s3.eu-north-1.amazonaws.com');
  assert.equal(headers, {}, 'public buckets take requests without a signature');
  assert.match(target.suggestRemedy(false), /no credentials were found/);
});

test('secrets are redacted from URLs', () => {
  const secret = 'https://ada:pass@host/a/b.csv?X-Amz-Signature=abc#d';
  assert.is(redactAddress(secret), 'https://host/a/b.csv');
  assert.is(redactAddress('s3://KEY:SECRET@bucket/a?b.csv'), 's3://bucket/a?b.csv');
  assert.is(redactAddress('data/a?b.csv'), 'data/a?b.csv');
  assert.is(redactSecrets(`--test=${secret}`), '--test=https://host/a/b.csv');
});

test('unsupported URLs are rejected with advice', async () => {
  const refused = (address: string) => resolve(address).then(() => 'accepted', String);
  assert.match(
    await refused('http://data.example/a.csv?key=1'),
    /a\.csv: http:\/\/ is only allowed for .*\n.*https:/,
  );
  assert.match(await refused('gs://bucket/a.csv'), /begins with https:\/\/ or s3:\/\//);
  assert.match(await refused('s3://bucket'), /must name a file/);
  assert.match(await refused('s3://bucket/folder/'), /must name a file/);
  assert.is(await refused('http://localhost:8000/a.csv'), 'accepted');
  const far = await resolve('https://data.example/a');
  const moved = (location: string) => ({ status: 302, headers: { location } });
  assert.throws(() => far.applyRedirect(moved('http://localhost/a')), /without TLS/);
  assert.ok(far.applyRedirect(moved('https://other.example/b?signed=1')));
});

test.run();
