// Finds the IAM role that the AWS settings name. A profile's role is assumed or is an error, since any other identity
// may see other data. Pure.
import { SystemError } from '../../base/errors.ts';
import { locateTokenService } from './amazon-hosts.ts';
import type { AwsKeys, Section } from './aws-config.ts';
import {
  hasValue,
  listUnusedIdentities,
  readKeys,
  readSetting,
  type SettingKey,
  type SettingSources,
} from './aws-settings.ts';
import { findCustomEndpoint } from './endpoint.ts';

/** A role, and what entitles this process to it at the token service `endpoint`: a token, keys, or another role. */
export type Role = Readonly<Record<'endpoint' | 'role' | 'sessionName', string>> & {
  readonly tokenFile?: string;
  readonly source?: AwsKeys | Role;
  readonly region?: string;
  readonly externalId?: string | undefined;
  readonly seconds?: number | undefined;
};

export type RoleSettings = Required<SettingSources> & {
  readonly isAmazon: boolean;
  readonly region: string;
  readonly envKeys: AwsKeys | undefined;
  readonly exportCommand: string;
  readonly findProfile: (name: string) => Section | undefined;
};

/** A token goes to Amazon only if the data does: a private store needs its token service named. */
function findTokenService(settings: RoleSettings) {
  const { isAmazon, region } = settings;
  const endpoint = findCustomEndpoint('stsEndpoint', settings);
  if (endpoint !== undefined) return { endpoint, region };
  if (!isAmazon) return undefined;
  return locateTokenService(region, {
    isFips: hasValue('fips', settings),
    isDualStack: hasValue('dualStack', settings),
    isLegacy: hasValue('stsGeneration', settings, 'legacy'),
  });
}

const defaultSessionName = 'perpetuum';

/** The role of AWS_ROLE_ARN, or a note that says why it cannot be assumed. */
export function findWebIdentity(settings: RoleSettings): Role | string | undefined {
  const role = readSetting('role', { env: settings.env });
  const tokenFile = readSetting('tokenFile', settings);
  if (!role || !tokenFile) return undefined;
  const service = findTokenService(settings);
  if (service === undefined)
    return 'AWS_ROLE_ARN is not assumed: name the token service of this store in AWS_ENDPOINT_URL_STS';
  const sessionName = readSetting('sessionName', settings) ?? defaultSessionName;
  return { ...service, role, tokenFile, sessionName };
}

/** `dependents`: the profiles that have this one as their source. @throws ERR_CONFIG if the role cannot be assumed */
export function findProfileRole(
  name: string,
  settings: RoleSettings,
  dependents: readonly string[] = [],
): Role | undefined {
  const { env, envKeys, exportCommand, findProfile } = settings;
  const profile = findProfile(name);
  const read = (key: SettingKey) => readSetting(key, { profile });
  const [role, parent, provider] = [read('role'), read('sourceProfile'), read('credentialSource')];
  if (!role) return undefined;
  const refuse = (reason: string, remedy = `run ${exportCommand}`): never => {
    const rule = `role_arn ${role} of the AWS profile "${name}" cannot be assumed: ${reason}`;
    throw new SystemError('ERR_CONFIG', `${rule}\n${remedy}`);
  };
  if (dependents.includes(name)) refuse('source_profile forms a cycle', 'name a profile with keys');
  if (read('mfaSerial')) refuse('mfa_serial needs a prompt');
  if (parent && provider) refuse('it has source_profile and credential_source', 'remove one');
  const tokenFile =
    !parent && !provider && (read('tokenFile') ?? readSetting('tokenFile', { env }));
  const common = {
    role,
    ...(findTokenService(settings) ??
      refuse('the token service of this store is unknown', 'set it in AWS_ENDPOINT_URL_STS')),
    sessionName:
      readSetting('sessionName', { profile, ...(tokenFile && { env }) }) ?? defaultSessionName,
    seconds: Number(read('duration')) || undefined,
  };
  if (tokenFile) return { ...common, tokenFile };
  const findSource = () => {
    if (provider === 'Environment') return envKeys ?? refuse('AWS_ACCESS_KEY_ID is not set');
    if (provider) return refuse(`credential_source ${provider} is not supported`);
    if (!parent) return refuse('it has no source', 'add source_profile or web_identity_token_file');
    const source = { profile: findProfile(parent) };
    const reasons = [`its source_profile "${parent}" has no keys`, ...listUnusedIdentities(source)];
    return (
      readKeys(source) ??
      findProfileRole(parent, settings, [...dependents, name]) ??
      refuse(reasons.join('; '))
    );
  };
  return { ...common, source: findSource(), externalId: read('externalId') };
}
