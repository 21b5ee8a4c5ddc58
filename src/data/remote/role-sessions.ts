// Temporary S3 credentials from the AWS Security Token Service: for an OpenID Connect token, such as that of a
// Kubernetes service account (AssumeRoleWithWebIdentity), or for other credentials (AssumeRole).
//
//   issued ── cached ──▶ half of their lifetime ── renewed; used if that fails ──▶ expired: requests wait for new ones
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { AwsKeys } from './aws-config.ts';
import { isStaleToken } from './failure.ts';
import type { Role } from './roles.ts';

/** Posts a form, and returns the text of the response. `keys` sign it. `isOptional`: the old credentials still work. */
export type PostForm = (
  role: Role,
  form: URLSearchParams,
  how: { readonly keys: AwsKeys | undefined; readonly isOptional: boolean },
) => Promise<string>;

/** Every role allows a session of an hour. */
const defaultSeconds = 3600;

type Session = {
  keys?: AwsKeys;
  renewAtMs: number;
  expiresAtMs: number;
  /** Concurrent requests share one exchange. */
  exchange?: Promise<AwsKeys> | undefined;
};

/** By role. */
const sessions = new Map<string, Session>();

/** Kubernetes rotates the token, so it is read for each exchange. */
async function readToken(path: string): Promise<string> {
  const token = await readFile(path, 'utf8').catch((cause: unknown) => {
    const rule = `AWS_WEB_IDENTITY_TOKEN_FILE or web_identity_token_file must name a readable file, got "${path}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\ncheck the path, or unset it`, { cause });
  });
  return token.trim();
}

type Exchange = { readonly post: PostForm; readonly nowMs: number; readonly isOptional: boolean };

async function requestKeys(role: Role, { post, nowMs, isOptional }: Exchange): Promise<string> {
  const { tokenFile, source, externalId, seconds = defaultSeconds } = role;
  for (let attempts = 1; ; attempts++) {
    const form = new URLSearchParams({
      Action: tokenFile ? 'AssumeRoleWithWebIdentity' : 'AssumeRole',
      Version: '2011-06-15',
      RoleArn: role.role,
      RoleSessionName: role.sessionName,
      DurationSeconds: `${seconds}`,
      ...(tokenFile && { WebIdentityToken: await readToken(tokenFile) }),
      ...(externalId && { ExternalId: externalId }),
    });
    const keys = source && 'role' in source ? await assumeRole(source, post, nowMs) : source;
    try {
      return await post(role, form, { keys, isOptional });
    } catch (thrown) {
      if (isOptional || attempts === limits.remoteAttemptsMin || !isStaleToken(thrown))
        throw thrown;
      expireKeys(keys);
      await sleep(attempts * limits.remotePauseMinMs);
    }
  }
}

function parseSession(
  text: string,
  { endpoint, role, seconds = defaultSeconds }: Role,
  nowMs: number,
) {
  const find = (name: string) => new RegExp(`<${name}>\\s*([^<\\s]+)\\s*</`).exec(text)?.[1];
  const read = (name: string): string => {
    const value = find(name);
    if (value !== undefined) return value;
    const problem = `${endpoint}: the response for the role ${role} has no ${name}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${problem}\nset the token service in AWS_ENDPOINT_URL_STS`,
    );
  };
  const keys = {
    accessKeyId: read('AccessKeyId'),
    secretAccessKey: read('SecretAccessKey'),
    sessionToken: read('SessionToken'),
  };
  // A time in the past, or beyond the requested duration, shows that the clocks differ.
  const statedMs = Date.parse(find('Expiration') ?? '') - nowMs;
  const lifetimeMs = Math.min(statedMs > 0 ? statedMs : Infinity, 1000 * seconds);
  return { keys, renewAtMs: nowMs + lifetimeMs / 2, expiresAtMs: nowMs + lifetimeMs };
}

/** @throws ERR_CONFIG if the token cannot be read, or the service refuses the role */
export async function assumeRole(role: Role, post: PostForm, nowMs: number): Promise<AwsKeys> {
  const name = JSON.stringify(role);
  const session = sessions.get(name) ?? { renewAtMs: 0, expiresAtMs: 0 };
  sessions.set(name, session);
  const valid = nowMs < session.expiresAtMs ? session.keys : undefined;
  if (valid && (nowMs < session.renewAtMs || session.exchange)) return valid;
  session.exchange ??= requestKeys(role, { post, nowMs, isOptional: valid !== undefined })
    .then((text) => Object.assign(session, parseSession(text, role, nowMs)).keys)
    .catch((thrown: unknown) => {
      if (valid === undefined) throw thrown;
      session.renewAtMs = (nowMs + session.expiresAtMs) / 2;
      return valid;
    })
    .finally(() => (session.exchange = undefined));
  return session.exchange;
}

/** Ends the session of keys that a server has called expired. A newer session of their role stays. */
export function expireKeys(keys: AwsKeys | undefined): void {
  for (const session of sessions.values()) if (session.keys === keys) session.expiresAtMs = 0;
}
