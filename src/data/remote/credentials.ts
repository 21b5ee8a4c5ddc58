// Finds S3 credentials: in environment variables, then in the profile in ~/.aws, then by a web identity token. No
// metadata service is queried; container and instance roles need `aws configure export-credentials`.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { parseAwsConfig, type Section } from './aws-config.ts';
import {
  checkUrl,
  defaultRegion,
  formatAmazonHost,
  resolveEndpoint,
  type Endpoint,
  type Environment,
} from './endpoint.ts';

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

/** A role, and the token that entitles this process to it at the token service `endpoint`. */
export type WebIdentity = Readonly<
  Record<'endpoint' | 'role' | 'sessionName' | 'tokenFile', string>
>;

export type AwsAccount = Endpoint & {
  /** Without keys or a web identity, requests are not signed, as public buckets allow. */
  readonly keys: AwsKeys | undefined;
  readonly webIdentity?: WebIdentity;
  readonly region: string | undefined;
  /** PEM certificates to trust instead of Node's. */
  readonly ca?: string | undefined;
  /** Shell command that exports credentials from other sign-in methods as environment variables. */
  readonly exportCommand: string;
};

function extractKeys(section: Section): AwsKeys | undefined {
  const { aws_access_key_id: accessKeyId, aws_secret_access_key: secretAccessKey } = section;
  if (!accessKeyId || !secretAccessKey) return undefined;
  const { aws_session_token: sessionToken } = section;
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

/** The token goes to Amazon only if the data does: a private store needs its token service named. */
function findWebIdentity(
  env: Environment,
  { endpoint }: Endpoint,
  region = defaultRegion,
): WebIdentity | undefined {
  const { AWS_ROLE_ARN: role, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile } = env;
  const amazon = endpoint === undefined && `https://${formatAmazonHost('sts', region)}`;
  const service = env['AWS_ENDPOINT_URL_STS'] || amazon;
  if (!role || !tokenFile || !service) return undefined;
  const sessionName = env['AWS_ROLE_SESSION_NAME'] || 'perpetuum';
  return { endpoint: checkUrl('AWS_ENDPOINT_URL_STS', service), role, tokenFile, sessionName };
}

/** Paths of the AWS config and credentials files. The defaults are omitted if the home folder is unknown. */
function listProfileFiles(env: Environment): readonly string[] {
  const { AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE, HOME, USERPROFILE } = env;
  const home = HOME || USERPROFILE;
  const files = [
    AWS_CONFIG_FILE || '~/.aws/config',
    AWS_SHARED_CREDENTIALS_FILE || '~/.aws/credentials',
  ];
  return files.flatMap((path) => {
    if (!/^~[\\/]/.test(path)) return [path];
    return home ? [join(home, path.slice(2))] : [];
  });
}

type ReadFile = (path: string) => string;

/** @throws ERR_CONFIG if the bundle has no certificate */
function readCaBundle(path: string | undefined, read: ReadFile): string | undefined {
  if (!path) return undefined;
  const text = read(path);
  if (text.includes('CERTIFICATE-----')) return text;
  const rule = `AWS_CA_BUNDLE or ca_bundle must name a file of PEM certificates, got "${path}"`;
  throw new SystemError('ERR_CONFIG', `${rule}\ncheck the path, or unset it`);
}

/**
 * `read` returns the text of a file, or '' if it does not exist.
 * @throws ERR_CONFIG for an unknown profile, or a setting that is not understood
 */
export function resolveAwsAccount(env: Environment, read: ReadFile): AwsAccount {
  const { AWS_REGION, AWS_DEFAULT_REGION, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL } = env;
  const named = env['AWS_PROFILE'] || env['AWS_DEFAULT_PROFILE'];
  const files = listProfileFiles(env);
  const parsed = files.map((path) => parseAwsConfig(read(path)));
  const merge = (...names: readonly string[]): Section | undefined => {
    const found = parsed.flatMap((file) => names.map((name) => file.get(name))).filter(Boolean);
    return found.length === 0 ? undefined : (Object.assign({}, ...found) as Section);
  };
  const found = merge(named || 'default', `profile ${named || 'default'}`);
  const envKeys = extractKeys({
    aws_access_key_id: env['AWS_ACCESS_KEY_ID'] ?? '',
    aws_secret_access_key: env['AWS_SECRET_ACCESS_KEY'] ?? '',
    aws_session_token: env['AWS_SESSION_TOKEN'] ?? '',
  });
  // A misspelt profile may be the one that names the endpoint.
  const needsProfile = envKeys === undefined || !(AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL);
  if (needsProfile && named && found === undefined) {
    const rule = `AWS_PROFILE must name a profile in ${files.join(' or ')}, got "${named}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\naws configure list-profiles names them`);
  }
  const profile = found ?? {};
  const profileFlag = named ? ` --profile ${named}` : '';
  const keys = envKeys ?? extractKeys(profile);
  const region = AWS_REGION || AWS_DEFAULT_REGION || profile['region'];
  const endpoint = resolveEndpoint({
    env,
    profile,
    services: merge(`services ${profile['services']}`),
  });
  const webIdentity = keys ? undefined : findWebIdentity(env, endpoint, region);
  return {
    keys,
    region,
    ...endpoint,
    ...(webIdentity && { webIdentity }),
    ca: readCaBundle(env['AWS_CA_BUNDLE'] || profile['ca_bundle'], read),
    exportCommand: `eval "$(aws configure export-credentials${profileFlag} --format env)"`,
  };
}

/** @throws ERR_CONFIG if the file exists but cannot be read: it may name an endpoint */
function readSettings(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch (cause) {
    const problem = `${path} cannot be read: ${(cause as Error).message}`;
    throw new SystemError('ERR_CONFIG', `${problem}\ncheck its permissions`, { cause });
  }
}

/** The account of this process. Services often run without HOME, and a user in a container may have no home at all. */
export const readAwsAccount = (): AwsAccount =>
  resolveAwsAccount(
    { ...process.env, HOME: process.env['HOME'] || attempt(homedir) },
    readSettings,
  );
