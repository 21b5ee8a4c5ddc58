// Reads the AWS settings of this process, for every address that is opened: another program may have renewed them.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { defaultRegion, type Endpoint } from './amazon-hosts.ts';
import { findSetting, nameBoth, readChoice, type AwsSettings } from './aws-settings.ts';
import { chooseIdentity, type AwsIdentity, type AwsSdk } from './credentials.ts';
import { resolveEndpoint } from './endpoint.ts';

export type AwsAccount = Endpoint & {
  readonly identity: AwsIdentity;
  readonly region: string;
  /** PEM certificates to trust instead of Node's. */
  readonly ca: string | undefined;
  /** Names the settings that are not honoured. */
  readonly warning: string;
};

/** @throws ERR_CONFIG if the file exists but cannot be read: it may name an endpoint */
function readIfPresent(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch (cause) {
    const problem = `${path} cannot be read: ${(cause as Error).message}`;
    throw new SystemError('ERR_CONFIG', `${problem}\ncheck its permissions`, { cause });
  }
}

/** Respells what the AWS command line accepts and the SDK would skip: `Key: value`, and `[ profile  "a b" ]`. */
const normalizeConfig = (text: string) =>
  text
    .replace(
      /^([ \t]*)([\w.-]+)[ \t]*[=:]/gm,
      (_, indent, key: string) => `${indent}${key.toLowerCase()} =`,
    )
    .replace(
      /\[(?<=^[ \t]*\[) *(profile|services|sso-session) +(?! )(["']?)(.*?)\2(?<! ) *\]/gm,
      '[$1.$3]',
    );

/** The config and credentials files. The SDK is given their text, since it would read each only once, and hide errors. */
async function readProfiles({ externalDataInterceptor, getHomeDir, parseKnownFiles }: AwsSdk) {
  const { AWS_CONFIG_FILE: config, AWS_SHARED_CREDENTIALS_FILE: credentials } = process.env;
  const paths = [config || '~/.aws/config', credentials || '~/.aws/credentials'].map((path) =>
    path.startsWith('~/') ? join(getHomeDir(), path.slice(2)) : path,
  );
  for (const path of paths)
    externalDataInterceptor.interceptFile(path, normalizeConfig(readIfPresent(path)));
  return { paths, profiles: await parseKnownFiles({}) };
}

/** @throws ERR_CONFIG if the bundle has no certificate */
function readCaBundle(settings: AwsSettings): string | undefined {
  const found = findSetting(settings, ...nameBoth('ca_bundle'));
  const text = found && readIfPresent(found.value);
  if (!found || text?.includes('CERTIFICATE-----')) return text;
  const rule = `${found.label} must name a file of PEM certificates, got "${found.value}"`;
  throw new SystemError('ERR_CONFIG', `${rule}\ncheck the path, or unset it`);
}

function resolveAccount(sdk: AwsSdk, settings: AwsSettings): AwsAccount {
  const named = findSetting(settings, 'AWS_REGION', 'AWS_DEFAULT_REGION', 'region')?.value;
  const region = named === undefined || named === 'aws-global' ? defaultRegion : named;
  const server = { ...resolveEndpoint(settings), region, ca: readCaBundle(settings) };
  const identity = chooseIdentity(sdk, settings, server);
  readChoice(settings, ['s3.signature_version', 'signature_version'], ['s3v4', 'v4']);
  readChoice(settings, nameBoth('auth_scheme_preference'), ['sigv4']);
  return { ...server, identity, warning: [...settings.notes].join('\n') };
}

/** The account keeps its temporary credentials as long as the settings, in `key`, stay the same. */
let last: { readonly key: string; readonly account: AwsAccount } | undefined;
let lastWarning = '';

/** @throws ERR_CONFIG for an unknown profile, or a setting that is not understood */
export async function readAwsAccount(): Promise<AwsAccount> {
  const sdk = await import('./aws-packages.ts');
  const { paths, profiles } = await readProfiles(sdk);
  const env = { ...process.env };
  const key = JSON.stringify([env, profiles]);
  if (last?.key === key) return last.account;
  const profileName = sdk.getProfileName({});
  const profile = profiles[profileName];
  // A misspelt profile may be the one that names the endpoint.
  const isComplete =
    env['AWS_ACCESS_KEY_ID'] && (env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL']);
  if (profile === undefined && profileName !== 'default' && !isComplete) {
    const rule = `AWS_PROFILE must name a profile in ${paths.join(' or ')}, got "${profileName}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\naws configure list-profiles names them`);
  }
  const session = profile?.['sso_session'];
  if (session && !profiles[`sso-session.${session}`] && !env['AWS_ACCESS_KEY_ID']) {
    const rule = `${paths[0]} has no section [sso-session ${session}] for the profile "${profileName}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\nadd it, or run aws configure sso`);
  }
  const services = profiles[`services.${profile?.['services']}`];
  const settings = { env, profileName, profile: profile ?? {}, services, notes: new Set<string>() };
  const account = resolveAccount(sdk, settings);
  if (account.warning !== '' && account.warning !== lastWarning)
    process.emitWarning((lastWarning = account.warning), 'PerpetuumWarning');
  last = { key, account };
  return account;
}

/** Drops the credentials of an account, which a server has called expired. A newer account stays. */
export function forgetAwsAccount(account: AwsAccount): void {
  if (last?.account === account) last = undefined;
}
