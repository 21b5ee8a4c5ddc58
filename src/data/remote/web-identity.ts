// Exchanges an OpenID Connect token, such as that of a Kubernetes service account, for temporary S3 credentials
// (AssumeRoleWithWebIdentity of the AWS Security Token Service).
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import type { AwsKeys, WebIdentity } from './credentials.ts';

/** Posts a form, and returns the text of the response. */
export type PostForm = (url: string, form: URLSearchParams) => Promise<string>;

/** Every role allows a session of an hour. Credentials are renewed after half of it. */
const sessionSeconds = 3600;

/** By identity. Concurrent requests share one exchange. */
const sessions = new Map<string, { readonly keys: Promise<AwsKeys>; readonly renewAtMs: number }>();

async function requestKeys(identity: WebIdentity, post: PostForm): Promise<AwsKeys> {
  const { endpoint, role, sessionName, tokenFile } = identity;
  // Kubernetes rotates the token, so it is read for each exchange.
  const token = await readFile(tokenFile, 'utf8').catch((cause: unknown) => {
    const rule = `AWS_WEB_IDENTITY_TOKEN_FILE must name a readable file, got "${tokenFile}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\ncheck the path, or unset it`, { cause });
  });
  const form = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: role,
    RoleSessionName: sessionName,
    DurationSeconds: `${sessionSeconds}`,
    WebIdentityToken: token.trim(),
  });
  const text = await post(endpoint, form);
  const readElement = (name: string): string => {
    const [, value] = new RegExp(`<${name}>\\s*([^<\\s]+)\\s*</`).exec(text) ?? [];
    if (value !== undefined) return value;
    const problem = `${endpoint}: the response for the role ${role} has no ${name}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${problem}\nset the token service in AWS_ENDPOINT_URL_STS`,
    );
  };
  return {
    accessKeyId: readElement('AccessKeyId'),
    secretAccessKey: readElement('SecretAccessKey'),
    sessionToken: readElement('SessionToken'),
  };
}

/** @throws ERR_CONFIG if the token cannot be read or is rejected */
export function assumeRole(identity: WebIdentity, post: PostForm, nowMs: number): Promise<AwsKeys> {
  const name = JSON.stringify(identity);
  const session = sessions.get(name);
  if (session !== undefined && nowMs < session.renewAtMs) return session.keys;
  const keys = requestKeys(identity, post);
  sessions.set(name, { keys, renewAtMs: nowMs + (1000 * sessionSeconds) / 2 });
  keys.catch(() => sessions.delete(name));
  return keys;
}
