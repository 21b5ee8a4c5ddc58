// Finds the IAM role that the AWS settings name. A profile's role is assumed or is an error, since any other identity
// may see other data. Pure.
import { SystemError } from '../../base/errors.ts';
import { extractKeys, type AwsKeys, type Section } from './aws-config.ts';
import { checkUrl, formatAmazonHost, type EndpointSettings } from './endpoint.ts';

/** A role, and what entitles this process to it at the token service `endpoint`: a token, keys, or another role. */
export type Role = Readonly<Record<'endpoint' | 'role' | 'sessionName', string>> & {
  readonly tokenFile?: string;
  readonly source?: AwsKeys | Role;
  readonly region?: string;
  readonly externalId?: string | undefined;
  readonly seconds?: number | undefined;
};

type RoleSettings = EndpointSettings & {
  readonly isAmazon: boolean;
  readonly region: string;
  readonly envKeys: AwsKeys | undefined;
  readonly exportCommand: string;
  readonly findProfile: (name: string) => Section | undefined;
};

/** A token goes to Amazon only if the data does: a private store needs its token service named. */
function findTokenService({ env, services, isAmazon, region }: RoleSettings): string | undefined {
  const named = env['AWS_ENDPOINT_URL_STS'] || services?.['sts.endpoint_url'];
  if (named) return checkUrl('AWS_ENDPOINT_URL_STS', named);
  return isAmazon ? `https://${formatAmazonHost('sts', region)}` : undefined;
}

/** The role of the environment variables. */
export function findWebIdentity(settings: RoleSettings): Role | undefined {
  const {
    AWS_ROLE_ARN: role,
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_SESSION_NAME,
  } = settings.env;
  if (!role || !tokenFile) return undefined;
  const endpoint = findTokenService(settings);
  const sessionName = AWS_ROLE_SESSION_NAME || 'perpetuum';
  return endpoint === undefined ? undefined : { endpoint, role, tokenFile, sessionName };
}

/** `dependents`: the profiles that have this one as their source. @throws ERR_CONFIG if the role cannot be assumed */
export function findProfileRole(
  name: string,
  settings: RoleSettings,
  dependents: readonly string[] = [],
): Role | undefined {
  const { env, region, envKeys, exportCommand, findProfile } = settings;
  const profile = findProfile(name) ?? {};
  const { role_arn: role, source_profile: parent, credential_source: provider } = profile;
  if (!role) return undefined;
  const refuse = (reason: string, remedy = `run ${exportCommand}`): never => {
    const rule = `role_arn ${role} of the AWS profile "${name}" cannot be assumed: ${reason}`;
    throw new SystemError('ERR_CONFIG', `${rule}\n${remedy}`);
  };
  if (dependents.includes(name)) refuse('source_profile forms a cycle', 'name a profile with keys');
  if (profile['mfa_serial']) refuse('mfa_serial needs a prompt');
  const common = {
    role,
    endpoint:
      findTokenService(settings) ??
      refuse('the token service of this store is unknown', 'set it in AWS_ENDPOINT_URL_STS'),
    sessionName: profile['role_session_name'] || 'perpetuum',
    seconds: Number(profile['duration_seconds']) || undefined,
  };
  const tokenFile = profile['web_identity_token_file'] || env['AWS_WEB_IDENTITY_TOKEN_FILE'];
  if (tokenFile && !parent && !provider) return { ...common, tokenFile };
  const findSource = () => {
    if (provider === 'Environment') return envKeys ?? refuse('AWS_ACCESS_KEY_ID is not set');
    if (provider) return refuse(`credential_source ${provider} is not supported`);
    if (!parent) return refuse('it has no source', 'add source_profile or web_identity_token_file');
    return (
      extractKeys(findProfile(parent) ?? {}) ??
      findProfileRole(parent, settings, [...dependents, name]) ??
      refuse(`its source_profile "${parent}" has no keys`)
    );
  };
  return { ...common, region, source: findSource(), externalId: profile['external_id'] };
}
