// The settings of the AWS SDKs and command line that choose the endpoint, the addressing or the identity. Each is
// honoured, or gets a note that names it. Notes are shown as a warning, and in the error if the server refuses. Pure.
import type { AwsKeys, Section } from './aws-config.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Where settings are looked up. */
export type SettingSources = {
  readonly env?: Environment;
  readonly profile?: Section | undefined;
  /** The [services] section that the profile names. */
  readonly services?: Section | undefined;
};

type Setting = {
  /** By precedence: environment variables, `services.` and a key of that section, keys of the profile. */
  readonly names: readonly string[];
  /** The supported values, the default first. */
  readonly values?: readonly string[];
  /** A source of credentials that is not supported, and what it would do. */
  readonly unsupported?: string;
};

/** The usual pair of a variable and a key. */
const both = (key: string) => [`AWS_${key.toUpperCase()}`, key];

const listEndpointNames = (service: string) => [
  `AWS_ENDPOINT_URL_${service.toUpperCase()}`,
  'AWS_ENDPOINT_URL',
  `services.${service}.endpoint_url`,
  'endpoint_url',
];

const flag = ['false', 'true'];
const generations = ['regional', 'legacy'];

export const awsSettings = {
  profile: { names: ['AWS_PROFILE', 'AWS_DEFAULT_PROFILE'] },
  configFile: { names: ['AWS_CONFIG_FILE'] },
  credentialsFile: { names: ['AWS_SHARED_CREDENTIALS_FILE'] },
  services: { names: ['services'] },

  region: { names: ['AWS_REGION', 'AWS_DEFAULT_REGION', 'region'] },
  s3Endpoint: { names: listEndpointNames('s3') },
  stsEndpoint: { names: listEndpointNames('sts') },
  ignoreEndpoints: { names: both('ignore_configured_endpoint_urls'), values: flag },
  fips: { names: both('use_fips_endpoint'), values: flag },
  dualStack: { names: both('use_dualstack_endpoint'), values: flag },
  s3DualStack: { names: ['s3.use_dualstack_endpoint'], values: flag },
  accelerate: { names: ['s3.use_accelerate_endpoint'], values: flag },
  addressing: { names: ['s3.addressing_style'], values: ['auto', 'path', 'virtual'] },
  s3Generation: {
    names: [...both('s3_us_east_1_regional_endpoint'), 's3.us_east_1_regional_endpoint'],
    values: generations,
  },
  stsGeneration: { names: both('sts_regional_endpoints'), values: generations },
  caBundle: { names: both('ca_bundle') },
  signature: { names: ['s3.signature_version', 'signature_version'], values: ['s3v4', 'v4'] },
  authScheme: { names: both('auth_scheme_preference'), values: ['sigv4'] },

  accessKeyId: { names: ['AWS_ACCESS_KEY_ID', 'aws_access_key_id'] },
  secretAccessKey: { names: ['AWS_SECRET_ACCESS_KEY', 'aws_secret_access_key'] },
  sessionToken: {
    names: ['AWS_SESSION_TOKEN', 'AWS_SECURITY_TOKEN', 'aws_session_token', 'aws_security_token'],
  },
  role: { names: both('role_arn') },
  tokenFile: { names: both('web_identity_token_file') },
  sessionName: { names: both('role_session_name') },
  sourceProfile: { names: ['source_profile'] },
  credentialSource: { names: ['credential_source'] },
  externalId: { names: ['external_id'] },
  duration: { names: ['duration_seconds'] },
  mfaSerial: { names: ['mfa_serial'] },

  singleSignOn: {
    names: ['sso_session', 'sso_start_url', 'sso_account_id', 'sso_role_name'],
    unsupported: 'single sign-on',
  },
  login: { names: ['login_session'], unsupported: 'console sign-in' },
  process: { names: ['credential_process'], unsupported: 'a credentials program' },
  container: {
    names: ['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI', 'AWS_CONTAINER_CREDENTIALS_FULL_URI'],
    unsupported: 'a container role',
  },
  instance: {
    names: [
      ...both('ec2_metadata_service_endpoint'),
      ...both('ec2_metadata_service_endpoint_mode'),
    ],
    unsupported: 'an instance role',
  },
  olderKeys: { names: ['AWS_ACCESS_KEY', 'AWS_SECRET_KEY'], unsupported: 'an older name of a key' },
  olderFiles: {
    names: ['AWS_CREDENTIAL_FILE', 'AWS_CREDENTIAL_PROFILES_FILE', 'BOTO_CONFIG'],
    unsupported: 'an older credentials file',
  },
} as const satisfies Readonly<Record<string, Setting>>;

export type SettingKey = keyof typeof awsSettings;

const settingKeys = Object.keys(awsSettings) as readonly SettingKey[];
const describe = (key: SettingKey): Setting => awsSettings[key];

/** `label`: the setting as messages name it. */
export type SettingValue = { readonly label: string; readonly value: string };

function lookUp(name: string, { env, profile, services }: SettingSources) {
  // An empty variable counts as unset.
  if (/^[A-Z]/.test(name)) return { label: name, value: env?.[name] || undefined };
  const [, key] = /^services\.(.*)/.exec(name) ?? [];
  if (key === undefined) return { label: `${name} in the AWS profile`, value: profile?.[name] };
  return { label: `${key} in [services ${profile?.['services']}]`, value: services?.[key] };
}

export const findSetting = (key: SettingKey, sources: SettingSources): SettingValue | undefined =>
  describe(key)
    .names.map((name) => lookUp(name, sources))
    .find((found): found is SettingValue => found.value !== undefined);

export const readSetting = (key: SettingKey, sources: SettingSources): string | undefined =>
  findSetting(key, sources)?.value || undefined;

/** True if a setting with a list of values has this one. */
export const hasValue = (key: SettingKey, sources: SettingSources, value = 'true'): boolean =>
  readSetting(key, sources)?.toLowerCase() === value;

/** Keys come from one source: the environment, or a profile. */
export function readKeys(source: SettingSources): AwsKeys | undefined {
  const accessKeyId = readSetting('accessKeyId', source);
  const secretAccessKey = readSetting('secretAccessKey', source);
  if (!accessKeyId || !secretAccessKey) return undefined;
  const sessionToken = readSetting('sessionToken', source);
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

/** A note for each setting whose value is not supported. */
export const listUnsupportedValues = (sources: SettingSources): readonly string[] =>
  settingKeys.flatMap((key) => {
    const [{ values }, found] = [describe(key), findSetting(key, sources)];
    // Of a list of preferences, the first counts.
    const wanted = found?.value.split(',')[0]!.trim().toLowerCase();
    if (!values || !wanted || values.includes(wanted)) return [];
    return [`${found!.label} supports ${values.join(', ')}; got "${found!.value}"`];
  });

/** A note for each source of credentials that is set, but not supported. */
export const listUnsupportedSources = (sources: SettingSources): readonly string[] =>
  settingKeys.flatMap((key) => {
    const [{ unsupported }, found] = [describe(key), findSetting(key, sources)];
    return unsupported && found?.value ? [`${found.label} is not supported (${unsupported})`] : [];
  });

/** Settings that give an identity only together. */
const pairs = [
  ['accessKeyId', 'secretAccessKey'],
  ['role', 'tokenFile'],
] as const;

/** A note for each setting that lacks its other half in the same source. */
export const listHalfSettings = (source: SettingSources): readonly string[] =>
  pairs.flatMap((pair) => {
    const [given, absent] = readSetting(pair[0], source) ? pair : [pair[1], pair[0]];
    if (!readSetting(given, source) || readSetting(absent, source)) return [];
    const name = describe(absent).names.at(source.env ? 0 : -1);
    return [`${findSetting(given, source)!.label} has no effect without ${name}`];
  });

/** A note for each setting in one source that asks for an identity, but gives none. */
export const listUnusedIdentities = (source: SettingSources): readonly string[] => [
  ...listUnsupportedSources(source),
  ...listHalfSettings(source),
];
