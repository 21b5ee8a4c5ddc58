// Finds S3 credentials: in environment variables, then in the profile in ~/.aws, then by a web identity token. No
// metadata service is queried; container and instance roles need `aws configure export-credentials`.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { extractKeys, parseAwsConfig, type AwsKeys, type Section } from './aws-config.ts';
import { defaultRegion, resolveEndpoint, type Endpoint, type Environment } from './endpoint.ts';
import { findProfileRole, findWebIdentity, type Role } from './roles.ts';

export type AwsAccount = Endpoint & {
  /** Without keys or a role, requests are not signed, as public buckets allow. */
  readonly keys: AwsKeys | undefined;
  readonly role?: Role | undefined;
  readonly warning?: string;
  readonly region: string | undefined;
  /** PEM certificates to trust instead of Node's. */
  readonly ca?: string | undefined;
  /** Shell command that exports credentials from other sign-in methods as environment variables. */
  readonly exportCommand: string;
};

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
  const findProfile = (name: string) => merge(name, `profile ${name}`);
  const found = findProfile(named || 'default');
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
  const exportCommand = `eval "$(aws configure export-credentials${profileFlag} --format env)"`;
  const region = AWS_REGION || AWS_DEFAULT_REGION || profile['region'];
  const sections = { env, profile, services: merge(`services ${profile['services']}`) };
  const endpoint = resolveEndpoint(sections);
  const isAmazon = endpoint.endpoint === undefined;
  const settings = {
    ...sections,
    isAmazon,
    region: region ?? defaultRegion,
    envKeys,
    exportCommand,
    findProfile,
  };
  // As in the AWS command line, keys in the environment come first: they may be the exported ones of this role.
  const isOverridden = envKeys !== undefined && profile['credential_source'] !== 'Environment';
  const role = isOverridden ? undefined : findProfileRole(named || 'default', settings);
  const keys = role ? undefined : (envKeys ?? extractKeys(profile));
  const warning = `role_arn ${profile['role_arn']} of the AWS profile is not assumed: AWS_ACCESS_KEY_ID takes precedence`;
  return {
    keys,
    region,
    ...endpoint,
    role: keys ? undefined : (role ?? findWebIdentity(settings)),
    ...(isOverridden && profile['role_arn'] && { warning }),
    ca: readCaBundle(env['AWS_CA_BUNDLE'] || profile['ca_bundle'], read),
    exportCommand,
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

let lastWarning: string | undefined;

/** The account of this process. Services often run without HOME, and a user in a container may have no home at all. */
export function readAwsAccount(): AwsAccount {
  const account = resolveAwsAccount(
    { ...process.env, HOME: process.env['HOME'] || attempt(homedir) },
    readSettings,
  );
  if (account.warning !== undefined && account.warning !== lastWarning)
    process.emitWarning((lastWarning = account.warning), 'PerpetuumWarning');
  return account;
}
