// Who signs requests to S3. The AWS SDK's providers fetch and renew the credentials. This file chooses among them,
// because the SDK's whole chain prefers AWS_PROFILE to keys in the environment, and passes from a profile that fails
// to the machine's role, which may see other data.
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { advice } from '../../base/platform-advice.ts';
import type * as packages from './aws-packages.ts';
import { findSetting, nameBoth, readChoice, type AwsSettings } from './aws-settings.ts';
import { findCustomEndpoint } from './endpoint.ts';
import { isTransient, ResponseError } from './failure.ts';

export type AwsSdk = typeof packages;

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

export type AwsIdentity = {
  /** The source of the credentials, as messages name it. */
  readonly label: string;
  /** No setting names it: it is the role of the container or instance, if there is one. */
  readonly isAmbient: boolean;
  /** @throws ERR_CONFIG; a plain error if another attempt may succeed */
  getKeys(): Promise<AwsKeys | undefined>;
};

type Server = Readonly<Record<'endpoint' | 'ca', string | undefined>> & { readonly region: string };

/** The SDK would write to the console, and its texts may hold secrets. */
const ignore = () => undefined;
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** With --use-env-proxy or NODE_USE_ENV_PROXY, Node gives the proxy variables only to its global agent. */
export const readProxyOptions = () => ({
  proxyEnv: (https.globalAgent.options as { readonly proxyEnv?: NodeJS.ProcessEnv }).proxyEnv,
});

function createProviderOptions(settings: AwsSettings, { endpoint, region, ca }: Server) {
  const agent = { keepAlive: false, ...readProxyOptions() };
  const requestHandler = {
    httpAgent: agent,
    httpsAgent: { ...agent, ca },
    requestTimeout: limits.credentialsRequestMs,
    throwOnRequestTimeout: true,
  };
  const generation = readChoice(settings, nameBoth('sts_regional_endpoints'), [
    'regional',
    'legacy',
  ]);
  // A token goes to Amazon only if the data does: a private store needs its token service named.
  const hasTokenService =
    endpoint === undefined || findCustomEndpoint('sts', settings) !== undefined;
  const refuse = () => {
    const rule = 'the role cannot be assumed: the token service of this store is unknown';
    throw new SystemError('ERR_CONFIG', `${rule}\nset it in AWS_ENDPOINT_URL_STS`);
  };
  return {
    profile: settings.profileName,
    logger,
    clientConfig: { requestHandler, useGlobalEndpoint: generation === 'legacy' },
    parentClientConfig: { requestHandler, region },
    ...(!hasTokenService && { roleAssumer: refuse, roleAssumerWithWebIdentity: refuse }),
  };
}

type SdkError = NodeJS.ErrnoException & {
  readonly $metadata?: { readonly httpStatusCode?: number };
};

/** Takes from the SDK's error only what cannot hold a secret: it quotes servers, programs and files after a colon. */
function translateError(thrown: SdkError, label: string, remedy: string): Error {
  if (thrown instanceof SystemError) return thrown;
  const { name, message, code, syscall, path, $metadata } = thrown;
  const status = $metadata?.httpStatusCode;
  const response = status && new ResponseError(status, /^[A-Z]\w{0,99}$/.test(name) ? name : '', 0);
  const isOwnText = name === 'CredentialsProviderError';
  const reason = response
    ? response.message
    : isOwnText
      ? message.replace(/^Error: /, '').split(/: |\n/)[0]
      : [code ?? name, path].filter(Boolean).join(' ');
  const problem = `${label} gave no credentials: ${reason}`;
  const isUnreachable = name === 'TimeoutError' || (syscall !== undefined && path === undefined);
  if (response ? isTransient(response) : isUnreachable)
    return Object.assign(new Error(problem), { code });
  return new SystemError('ERR_CONFIG', `${problem}\n${remedy}`);
}

type Provider = () => Promise<AwsKeys>;

/** The token may just have been rotated, or its issuer was not reached. */
const isStaleToken = ({ name }: SdkError) => /^(InvalidIdentity|Expired)Token/.test(name);

/** A provider that has failed is replaced, since it would remember the error. */
function createIdentity(label: string, create: () => Provider, remedy: string): AwsIdentity {
  let current: Provider | undefined;
  async function getKeys(attempts = 1): Promise<AwsKeys> {
    const provide = (current ??= create());
    return provide().catch(async (thrown: SdkError) => {
      if (current === provide) current = undefined;
      if (attempts === limits.remoteAttemptsMin || !isStaleToken(thrown))
        throw translateError(thrown, label, remedy);
      await sleep(attempts * limits.remotePauseMinMs);
      return getKeys(attempts + 1);
    });
  }
  return { label, isAmbient: false, getKeys };
}

/** Off EC2, each search for an instance role waits for a timeout. So a search that finds none is not repeated at once. */
function createInstanceIdentity(provide: Provider): AwsIdentity {
  let absentUntilMs = 0;
  const noteAbsence = () => void (absentUntilMs = performance.now() + limits.instanceRoleRetryMs);
  const getKeys = async () =>
    performance.now() < absentUntilMs ? undefined : provide().catch(noteAbsence);
  return { label: 'the instance role', isAmbient: true, getKeys };
}

/** What gives a profile an identity, apart from access keys. */
const identityKey = /^(role_arn|credential_process|login_session|sso_\w+)$/;

/** @throws ERR_CONFIG for a role that the SDK cannot assume, or would pass over */
function checkRole({ profile, profileName }: AwsSettings): void {
  const { role_arn: role, source_profile: parent, credential_source: source } = profile;
  const rule = `role_arn ${role} of the AWS profile "${profileName}" cannot be assumed`;
  if (role && profile['mfa_serial']) {
    const command = advice.exportCredentials(
      `aws configure export-credentials --profile ${profileName}`,
    );
    throw new SystemError('ERR_CONFIG', `${rule}: mfa_serial needs a prompt\nrun ${command}`);
  }
  const hasToken = profile['web_identity_token_file'] && !profile['aws_access_key_id'];
  if (!role || (parent ? !source : source || hasToken)) return;
  const remedy = 'give it one of source_profile, credential_source and web_identity_token_file';
  throw new SystemError('ERR_CONFIG', `${rule}: it needs exactly one source\n${remedy}`);
}

/** Settings that give an identity only together. */
const pairs = [
  ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'],
  ['aws_access_key_id', 'aws_secret_access_key'],
  ['AWS_ROLE_ARN', 'AWS_WEB_IDENTITY_TOKEN_FILE'],
] as const;

/** True if both are set. One alone gets a note. */
function hasPair(settings: AwsSettings, names: readonly [string, string]): boolean {
  const [first, second] = names.map((name) => findSetting(settings, name));
  if (!first !== !second)
    settings.notes.add(`${(first ?? second)!.label} has no effect without ${names[first ? 1 : 0]}`);
  return Boolean(first && second);
}

/** The first of: keys in the environment, the profile, a web identity, the role of the container or instance. */
export function chooseIdentity(sdk: AwsSdk, settings: AwsSettings, server: Server): AwsIdentity {
  const { env, profile, profileName, notes } = settings;
  const [hasEnvKeys, hasProfileKeys, hasWebIdentity] = pairs.map((pair) => hasPair(settings, pair));
  // As in the AWS command line, keys in the environment come first: they may be the exported ones of the profile's role.
  if (hasEnvKeys && profile['credential_source'] !== 'Environment') {
    if (profile['role_arn'])
      notes.add(
        `role_arn ${profile['role_arn']} of the AWS profile is not assumed: AWS_ACCESS_KEY_ID takes precedence`,
      );
    const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token } = env;
    const keys = {
      accessKeyId: id!,
      secretAccessKey: secret!,
      ...(token && { sessionToken: token }),
    };
    return { label: 'AWS_ACCESS_KEY_ID', isAmbient: false, getKeys: () => Promise.resolve(keys) };
  }
  const options = createProviderOptions(settings, server);
  const sources = Object.keys(profile).filter((key) => identityKey.test(key));
  if (hasProfileKeys || sources.length > 0) {
    checkRole(settings);
    const label = `the AWS profile "${profileName}"`;
    if (hasWebIdentity) notes.add(`AWS_ROLE_ARN is not assumed: ${label} takes precedence`);
    const remedy = sources.some((key) => key.startsWith('sso_'))
      ? `run aws sso login --profile ${profileName}`
      : `for details, run aws sts get-caller-identity --profile ${profileName}`;
    return createIdentity(label, () => sdk.fromIni(options), remedy);
  }
  const createChain = () => sdk.defaultProvider(options);
  if (hasWebIdentity) {
    const remedy =
      'check AWS_WEB_IDENTITY_TOKEN_FILE, and that the role trusts this service account';
    const identity = createIdentity(`the role ${env['AWS_ROLE_ARN']}`, createChain, remedy);
    // The role of a pod need not be meant for a private store.
    return { ...identity, isAmbient: options.roleAssumer !== undefined };
  }
  const container = findSetting(
    settings,
    ...['RELATIVE', 'FULL'].map((kind) => `AWS_CONTAINER_CREDENTIALS_${kind}_URI`),
  );
  if (container === undefined) return createInstanceIdentity(createChain());
  const remedy = `check ${container.label} and its authorization token`;
  return { ...createIdentity('the container role', createChain, remedy), isAmbient: true };
}
