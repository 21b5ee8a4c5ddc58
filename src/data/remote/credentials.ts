// Finds S3 credentials as the AWS tools do: in environment variables, then in the profile in ~/.aws. No metadata
// service is queried; container and instance roles need `aws configure export-credentials`.
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

export type AwsAccount = {
  /** Undefined: requests are not signed, as public buckets allow. */
  readonly keys: AwsKeys | undefined;
  readonly region: string | undefined;
  /** Custom endpoint, for MinIO, R2, Ceph and others. */
  readonly endpoint: string | undefined;
  /** Shell command that exports credentials from other sign-in methods as environment variables. */
  readonly exportCommand: string;
};

type Section = Readonly<Record<string, string>>;

/** Sections of an ini file by name. Indented lines belong to the value above them, and are left out. */
function parseIniSections(text: string): ReadonlyMap<string, Section> {
  const sections = new Map<string, Record<string, string>>();
  let section: Record<string, string> = {};
  for (const line of text.split(/\r?\n/)) {
    const name = /^\[\s*(?:profile\s+)?([^\]]*?)\s*\]/.exec(line)?.[1];
    if (name !== undefined) {
      section = sections.get(name) ?? {};
      sections.set(name, section);
    }
    const [, key, value] = /^([a-z_\d]+)\s*=\s*(.*?)\s*$/i.exec(line) ?? [];
    if (key !== undefined && value !== undefined) section[key.toLowerCase()] = value;
  }
  return sections;
}

function extractKeys(section: Section): AwsKeys | undefined {
  const { aws_access_key_id: accessKeyId, aws_secret_access_key: secretAccessKey } = section;
  if (!accessKeyId || !secretAccessKey) return undefined;
  const { aws_session_token: sessionToken } = section;
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

/** Paths of the AWS config and credentials files. The defaults are omitted if the home folder is unknown. */
function listProfileFiles(env: Environment): readonly string[] {
  const { AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE, HOME, USERPROFILE } = env;
  const home = HOME || USERPROFILE;
  const inHome = (name: string) => (home ? join(home, '.aws', name) : undefined);
  const files = [
    AWS_CONFIG_FILE || inHome('config'),
    AWS_SHARED_CREDENTIALS_FILE || inHome('credentials'),
  ];
  return files.filter((path) => path !== undefined);
}

/** `read` returns the text of a file, or '' if it does not exist. @throws ERR_CONFIG for an unknown profile */
export function resolveAwsAccount(env: Environment, read: (path: string) => string): AwsAccount {
  const { AWS_PROFILE: named, AWS_REGION, AWS_DEFAULT_REGION } = env;
  const { AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL } = env;
  const files = listProfileFiles(env);
  const sections = files.map((path) => parseIniSections(read(path)).get(named || 'default'));
  const envKeys = extractKeys({
    aws_access_key_id: env['AWS_ACCESS_KEY_ID'] ?? '',
    aws_secret_access_key: env['AWS_SECRET_ACCESS_KEY'] ?? '',
    aws_session_token: env['AWS_SESSION_TOKEN'] ?? '',
  });
  if (envKeys === undefined && named && sections.every((section) => section === undefined)) {
    const rule = `AWS_PROFILE must name a profile in ${files.join(' or ')}, got "${named}"`;
    throw new SystemError('ERR_CONFIG', `${rule}\naws configure list-profiles names them`);
  }
  const profile: Section = Object.assign({}, ...sections) as Section;
  const profileFlag = named ? ` --profile ${named}` : '';
  return {
    keys: envKeys ?? extractKeys(profile),
    region: AWS_REGION || AWS_DEFAULT_REGION || profile['region'],
    endpoint: AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL || profile['endpoint_url'],
    exportCommand: `eval "$(aws configure export-credentials${profileFlag} --format env)"`,
  };
}
