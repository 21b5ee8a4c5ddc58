// Finds S3 credentials: in environment variables, then in the profile in ~/.aws, then by a web identity token. No
// metadata service is queried; the other sources in aws-settings.ts need `aws configure export-credentials`.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { advice } from '../../base/platform-advice.ts';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { defaultRegion, type Endpoint } from './amazon-hosts.ts';
import { parseAwsConfig, type AwsKeys, type Section } from './aws-config.ts';
import {
  listHalfSettings,
  listUnsupportedSources,
  listUnsupportedValues,
  listUnusedIdentities,
  readKeys,
  readSetting,
  type Environment,
} from './aws-settings.ts';
import { resolveEndpoint } from './endpoint.ts';
import { findProfileRole, findWebIdentity, type Role, type RoleSettings } from './roles.ts';

export type AwsAccount = Endpoint & {
  /** Without keys or a role, requests are not signed, as public buckets allow. */
  readonly keys: AwsKeys | undefined;
  readonly role?: Role | undefined;
  /** Names the settings that are not honoured. */
  readonly warning?: string | undefined;
  readonly region: string | undefined;
  /** PEM certificates to trust instead of Node's. */
  readonly ca?: string | undefined;
  /** Shell command that exports credentials from other sign-in methods as environment variables. */
  readonly exportCommand: string;
};

/** Paths of the AWS config and credentials files. The defaults are omitted if the home folder is unknown. */
function listProfileFiles(env: Environment): readonly string[] {
  const home = env['HOME'] || env['USERPROFILE'];
  const files = [
    readSetting('configFile', { env }) ?? '~/.aws/config',
    readSetting('credentialsFile', { env }) ?? '~/.aws/credentials',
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

type Identity = Pick<AwsAccount, 'keys' | 'role'> & { readonly notes: readonly string[] };

/** The first identity that the settings give. `notes` name those that an AWS tool might have preferred. */
function chooseIdentity(name: string, settings: RoleSettings): Identity {
  const { env, profile, envKeys } = settings;
  // As in the AWS command line, keys in the environment come first: they may be the exported ones of this role.
  if (envKeys && readSetting('credentialSource', { profile }) !== 'Environment') {
    const arn = readSetting('role', { profile });
    const note = `role_arn ${arn} of the AWS profile is not assumed: AWS_ACCESS_KEY_ID takes precedence`;
    return { keys: envKeys, notes: arn ? [note] : [] };
  }
  const role = findProfileRole(name, settings);
  if (role) return { keys: undefined, role, notes: [] };
  const keys = envKeys ?? readKeys({ profile });
  const web = findWebIdentity(settings);
  if (!keys && typeof web === 'object')
    return { keys, role: web, notes: listUnsupportedSources({ profile }) };
  const notes = [
    ...listUnusedIdentities({ profile }),
    // Containers and instances come last in every SDK.
    ...(keys ? listHalfSettings({ env }) : listUnusedIdentities({ env })),
    ...(web && keys
      ? ['AWS_ROLE_ARN is not assumed: the keys of the AWS profile take precedence']
      : []),
    ...(typeof web === 'string' && !keys ? [web] : []),
  ];
  return { keys, notes };
}

/**
 * `read` returns the text of a file, or '' if it does not exist.
 * @throws ERR_CONFIG for an unknown profile, or a setting that is not understood
 */
export function resolveAwsAccount(env: Environment, read: ReadFile): AwsAccount {
  const named = readSetting('profile', { env });
  const files = listProfileFiles(env);
  const parsed = files.map((path) => parseAwsConfig(read(path)));
  const merge = (...names: readonly string[]): Section | undefined => {
    const found = parsed.flatMap((file) => names.map((name) => file.get(name))).filter(Boolean);
    return found.length === 0 ? undefined : (Object.assign({}, ...found) as Section);
  };
  const findProfile = (name: string) => merge(name, `profile ${name}`);
  const profile = findProfile(named ?? 'default');
  const envKeys = readKeys({ env });
  // A misspelt profile may be the one that names the endpoint.
  const needsProfile = envKeys === undefined || !readSetting('s3Endpoint', { env });
  if (needsProfile && named && profile === undefined) {
    const rule = `AWS_PROFILE must name a profile in ${files.join(' or ')}, got "${named}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\naws configure list-profiles names them`);
  }
  const profileFlag = named ? ` --profile ${named}` : '';
  const exportCommand = advice.exportCredentials(`aws configure export-credentials${profileFlag}`);
  const sources = {
    env,
    profile,
    services: merge(`services ${readSetting('services', { profile })}`),
  };
  const region = readSetting('region', sources)?.replace(/^aws-global$/, defaultRegion);
  const { notes: unused, ...endpoint } = resolveEndpoint(sources);
  const { notes, ...identity } = chooseIdentity(named ?? 'default', {
    ...sources,
    isAmazon: endpoint.endpoint === undefined,
    region: region ?? defaultRegion,
    envKeys,
    exportCommand,
    findProfile,
  });
  return {
    ...identity,
    ...endpoint,
    region,
    warning: [...notes, ...unused, ...listUnsupportedValues(sources)].join('\n') || undefined,
    ca: readCaBundle(readSetting('caBundle', sources), read),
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
