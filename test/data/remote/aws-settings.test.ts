// Every name of every AWS setting changes where requests go or who signs them, or is named to the user. No request is sent.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { awsSettings, type SettingKey } from '../../../src/data/remote/aws-settings.ts';
import { resolveAwsAccount } from '../../../src/data/remote/credentials.ts';
import { objectUrl, resolveTarget } from '../../../src/data/remote/target.ts';

/** Values by the names of the table. */
type Settings = Readonly<Record<string, string>>;

const keyLines = 'aws_access_key_id = OTHER\naws_secret_access_key = s';

function resolve(given: Settings) {
  const env: Record<string, string> = { HOME: '/ada' };
  const [profile, services] = [['[default]'], ['[services own]']];
  for (const [name, value] of Object.entries(given)) {
    const line = `${name.replace(/^services\./, '').replace('.', ' =\n  ')} = ${value}`;
    if (/^[A-Z]/.test(name)) env[name] = value;
    else if (!name.startsWith('services.')) profile.push(line);
    else {
      profile.push('services = own');
      services.push(line);
    }
  }
  const config = [
    ...profile,
    ...services,
    '[profile other]',
    keyLines,
    '[profile sso]',
    'sso_session = a',
  ];
  const files: Settings = {
    '/other': `[default]\n${keyLines}`,
    '/pem': '-----BEGIN CERTIFICATE-----',
  };
  return resolveAwsAccount(env, (path) =>
    /\.aws.config$/.test(path) ? config.join('\n') : (files[path] ?? ''),
  );
}

/** The URL of an object and the account; or the error. */
function describe(given: Settings, bucket = 'lake'): string {
  try {
    const account = resolve(given);
    const { href } = objectUrl(bucket, 'k', { ...account, region: account.region ?? 'us-east-1' });
    return `${href} ${JSON.stringify(account)}`;
  } catch (error) {
    return String(error);
  }
}

const store = 'https://store.test';
const web = { AWS_ROLE_ARN: 'r', AWS_WEB_IDENTITY_TOKEN_FILE: 't' };
const chain = { role_arn: 'r', source_profile: 'other' };
const keys = { aws_access_key_id: 'a', aws_secret_access_key: 'b' };
const envKeys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };

type Effect = readonly [
  value: string,
  shown: string,
  others?: Settings,
  othersOfVariable?: Settings,
];
type Supported = {
  [Key in SettingKey]: (typeof awsSettings)[Key] extends { unsupported: string } ? never : Key;
}[SettingKey];

/** What each supported setting does, in the company of `others`. */
const effects: Readonly<Record<Supported, Effect>> = {
  profile: ['other', 'OTHER'],
  configFile: ['/other', 'OTHER'],
  credentialsFile: ['/other', 'OTHER'],
  services: ['absent', 'names [services absent]'],
  region: ['eusc-de-east-1', 'https://lake.s3.eusc-de-east-1.amazonaws.eu/k'],
  s3Endpoint: [store, `${store}/lake/k`],
  stsEndpoint: [store, `"role":{"endpoint":"${store}"`, web],
  ignoreEndpoints: ['true', '{"endpoint":"https://sts.us-east-1.', { ...web, endpoint_url: store }],
  fips: ['true', 'https://sts-fips.us-east-1.amazonaws.com', web],
  dualStack: ['TRUE', 'https://sts.us-east-1.api.aws', web],
  s3DualStack: ['true', 'https://lake.s3.dualstack.us-east-1.amazonaws.com/k'],
  accelerate: ['true', 'https://lake.s3-accelerate.amazonaws.com/k'],
  addressing: ['virtual', 'https://lake.store.test/k', { endpoint_url: store }],
  s3Generation: ['legacy', 'https://lake.s3.amazonaws.com/k'],
  stsGeneration: [
    'legacy',
    'sts.amazonaws.com","region":"us-east-1',
    { ...web, region: 'eu-west-1' },
  ],
  caBundle: ['/pem', 'CERTIFICATE'],
  signature: ['s3', 'signature_version in the AWS profile supports'],
  authScheme: ['sigv4a, sigv4', 'supports sigv4;'],
  accessKeyId: ['id', '"accessKeyId":"id"', keys, envKeys],
  secretAccessKey: ['key', '"secretAccessKey":"key"', keys, envKeys],
  sessionToken: ['token', '"sessionToken":"token"', keys, envKeys],
  role: ['arn', '"role":"arn"', { web_identity_token_file: 't' }],
  tokenFile: ['file', '"tokenFile":"file"', { role_arn: 'r' }],
  sessionName: ['ada', '"sessionName":"ada"', { role_arn: 'r', web_identity_token_file: 't' }],
  sourceProfile: ['sso', 'sso_session in the AWS profile is not supported', { role_arn: 'r' }],
  credentialSource: ['Environment', '"source":{"accessKeyId":"a"', { role_arn: 'r', ...envKeys }],
  externalId: ['id', '"externalId":"id"', chain],
  duration: ['900', '"seconds":900', chain],
  mfaSerial: ['1', 'mfa_serial needs a prompt', chain],
};

/** What the user sees as a warning, and again if the store refuses. */
function expectNamed(given: Settings, name: string) {
  const account = resolve(given);
  assert.match(account.warning ?? '', name, `${JSON.stringify(given)}: ${account.warning}`);
  assert.match(resolveTarget('s3://lake/k', () => account).remedy, name);
}

for (const [key, setting] of Object.entries(awsSettings))
  test(`${key}: each of its names is honoured, or named to the user`, () => {
    for (const name of setting.names) {
      if ('values' in setting) expectNamed({ [name]: 'maybe' }, name);
      if ('unsupported' in setting) {
        expectNamed({ [name]: 'x' }, name);
        if (!/^[A-Z]/.test(name))
          for (const other of [keys, web]) expectNamed({ ...other, [name]: 'x' }, name);
        assert.is(resolve({ ...envKeys, [name]: 'x' }).warning, undefined, 'exported keys win');
        continue;
      }
      const [value, shown, inProfile = {}, inEnv = inProfile] = effects[key as Supported];
      const others = /^[A-Z]/.test(name) ? inEnv : inProfile;
      const actual = describe({ ...others, [name]: value });
      assert.ok(actual.includes(shown), `${name}: ${actual}`);
      assert.not(describe(others).includes(shown), `${name} is needed`);
    }
  });

test('an identity or an endpoint that is passed over is named', () => {
  for (const [name, value] of Object.entries({ ...envKeys, ...keys, ...web }))
    expectNamed({ [name]: value }, name);
  expectNamed({ ...web, AWS_ENDPOINT_URL_S3: store }, 'AWS_ENDPOINT_URL_STS');
  expectNamed({ ...web, ...keys }, 'AWS_ROLE_ARN');
  for (const key of ['fips', 'dualStack', 's3DualStack', 'accelerate'] as const)
    for (const name of awsSettings[key].names)
      expectNamed({ endpoint_url: store, [name]: 'true' }, name);
  for (const given of [{}, keys, envKeys, web, chain]) assert.is(resolve(given).warning, undefined);
});

test('the bucket goes into the host name only where it can', () => {
  const [virtual, path] = ['virtual', 'path'].map((style) => ({ 's3.addressing_style': style }));
  const fast = { 's3.use_accelerate_endpoint': 'true' };
  const cases: readonly (readonly [Settings, bucket: string, shown: string])[] = [
    [path!, 'lake', 'https://s3.us-east-1.amazonaws.com/lake/k'],
    [{}, 'Old_Name', 'https://s3.us-east-1.amazonaws.com/Old_Name/k'],
    [{ ...virtual, endpoint_url: `${store}:9/s3/` }, 'lake', 'https://lake.store.test:9/s3/k'],
    [{ ...virtual, endpoint_url: store }, 'a.b', `${store}/a.b/k`],
    [{ ...virtual, endpoint_url: 'http://127.0.0.1:9' }, 'lake', 'http://127.0.0.1:9/lake/k'],
    [{ ...virtual, endpoint_url: 'http://[::1]:9' }, 'lake', 'http://[::1]:9/lake/k'],
    [fast, 'a.b', 'use_accelerate_endpoint needs'],
    [{ ...fast, use_fips_endpoint: 'true' }, 'lake', 'cannot be combined'],
    [{}, 'lake--use1-az4--x-s3', 'not supported'],
    [{}, 'arn:aws:s3:us-east-1:1:accesspoint', 'not supported'],
  ];
  for (const [given, bucket, shown] of cases)
    assert.ok(describe(given, bucket).includes(shown), describe(given, bucket));
});

test.run();
