// The server behind an address: where its requests go, who signs them, and what to do when it refuses.
import type { IncomingHttpHeaders } from 'node:http';
import { AwsV4Signer } from 'aws4fetch';
import { advice } from '../../base/platform-advice.ts';
import { SystemError } from '../../base/errors.ts';
import { isS3, redactAddress } from '../../base/files/address.ts';
import { limits } from '../../base/limits.ts';
import { forgetAwsAccount, readAwsAccount, type AwsAccount } from './account.ts';
import { formatBucketUrl } from './amazon-hosts.ts';
import type { AwsIdentity, AwsKeys } from './credentials.ts';

type Headers = Readonly<Record<string, string>>;
type Refusal = { readonly status: number; readonly headers: IncomingHttpHeaders };

export type RemoteTarget = {
  /** Identifies the server. */
  readonly server: string;
  /** How long to retry a server that refuses connections and has never answered. */
  readonly firstContactMs: number;
  /** Certificates to trust instead of Node's. */
  readonly ca?: string | undefined;
  readonly identity?: AwsIdentity;
  /** Drops the credentials, so that the next target has new ones. */
  readonly expire?: () => void;
  /** URL and headers of the next request. With `listing`, it goes to the bucket, with this query. `keys` sign it. */
  sign(
    method: string,
    headers: Headers,
    listing?: URLSearchParams,
    keys?: AwsKeys,
  ): Promise<{ readonly url: URL; readonly headers: Headers }>;
  /** Applies the redirect, or the corrected region or time, from a response. True if the request should be repeated. */
  applyRedirect(refusal: Refusal, isSigned: boolean): boolean;
  /** Advice after a refusal to read or write. */
  suggestRemedy(isSigned: boolean): string;
};

/** Allows plain HTTP only to this machine. Over a network, the data could be tampered with unnoticed. */
function requireSecureUrl(url: URL, name: string): void {
  const isLocalhost = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/.test(url.hostname);
  if (url.protocol === 'https:' || (url.protocol === 'http:' && isLocalhost)) return;
  const rule = `${name}: http:// is only allowed for servers on this machine`;
  const remedy = `use https://, or ${advice.download(name)}`;
  throw new SystemError('ERR_CONFIG', `${rule}\n${remedy}`);
}

/** A file on a web server. The redirect target is cached, or every range request would be redirected again. */
function createWebTarget(address: string): RemoteTarget {
  const name = redactAddress(address);
  const original = new URL(address);
  requireSecureUrl(original, name);
  let url = original;
  return {
    server: original.origin,
    firstContactMs: 0,
    sign: (_, headers) => Promise.resolve({ url, headers }),
    applyRedirect({ status, headers: { location } }) {
      if (status >= 300 && status < 400 && location !== undefined) {
        const next = new URL(location, url);
        if (next.protocol !== 'https:' && url.protocol === 'https:') {
          const rule = `${name}: the server redirects to an address without TLS`;
          throw new SystemError('ERR_DATA', `${rule}\ndownload the file, and pass that`);
        }
        requireSecureUrl(next, redactAddress(next.href));
        url = next;
        return true;
      }
      // The cached target may be a signed URL that has expired, so go back to the original.
      const wasRedirected = url !== original;
      url = original;
      return wasRedirected && status >= 400 && status < 500;
    },
    suggestRemedy: () => 'a file behind a login needs a signed URL; or download it first',
  };
}

/** S3 refuses a signature whose time is off by 15 minutes. Like the AWS SDKs, correct a clock that is off by 5. */
const CLOCK_SKEW_MAX_MS = 300_000;

/** By server: the time of its clock minus the time of ours. */
const clockOffsets = new Map<string, number>();

/** Adopts the time of a server that has refused a request. True if it differs enough to be the reason. */
function correctClock(server: string, { status, headers }: Refusal): boolean {
  const offsetMs = Date.parse(headers.date ?? '') - Date.now();
  const isSkewed = Math.abs(offsetMs - (clockOffsets.get(server) ?? 0)) >= CLOCK_SKEW_MAX_MS;
  if (!isSkewed || (status !== 400 && status !== 403)) return false;
  clockOffsets.set(server, offsetMs);
  return true;
}

function formatSigningTime(server: string): string {
  const time = new Date(Date.now() + (clockOffsets.get(server) ?? 0));
  return time.toISOString().replace(/[:-]|\.\d{3}/g, '');
}

/**
 * Percent-encodes all characters that RFC 3986 reserves, as signatures require. A server may not normalize the path.
 */
const encodeSegment = (name: string) =>
  encodeURIComponent(name).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );

const objectUrl = (
  bucket: string,
  key: string,
  server: Parameters<typeof formatBucketUrl>[1],
): URL =>
  new URL(`${formatBucketUrl(bucket, server)}/${key.split('/').map(encodeSegment).join('/')}`);

function suggestRemedy({ identity, endpoint, addressing }: AwsAccount, isSigned: boolean): string {
  if (!isSigned)
    return 'no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a profile in AWS_PROFILE';
  const remedy = `check the permissions and the region of ${identity.label}`;
  if (endpoint === undefined || addressing !== undefined) return remedy;
  return `${remedy}, and whether the store needs addressing_style = virtual in the AWS profile`;
}

/** An object in Amazon S3 or an S3-compatible store. */
function createS3Target(bucket: string, key: string, account: AwsAccount): RemoteTarget {
  const { endpoint, ca, identity } = account;
  let { region } = account;
  const server = endpoint ?? `s3://${bucket}`;
  return {
    server,
    firstContactMs: limits.remoteFirstContactMs,
    ca,
    identity,
    expire: () => forgetAwsAccount(account),
    async sign(method, headers, listing, keys) {
      const url = objectUrl(bucket, listing ? '' : key, { ...account, region });
      if (listing) {
        url.pathname = url.pathname.replace(/\/$/, '');
        url.search = [...listing].map((pair) => pair.map(encodeSegment).join('=')).join('&');
      }
      if (keys === undefined) return { url, headers };
      const signer = new AwsV4Signer({
        ...keys,
        method,
        url: url.href,
        headers,
        region,
        service: 's3',
        datetime: formatSigningTime(server),
      });
      const signed = await signer.sign();
      return { url, headers: Object.fromEntries(signed.headers) };
    },
    applyRedirect(refusal, isSigned) {
      if (isSigned && correctClock(server, refusal)) return true;
      const bucketRegion = refusal.headers['x-amz-bucket-region'];
      if (typeof bucketRegion !== 'string' || bucketRegion === region || endpoint !== undefined)
        return false;
      region = bucketRegion;
      return true;
    },
    suggestRemedy: (isSigned) => `${account.warning}\n${suggestRemedy(account, isSigned)}`.trim(),
  };
}

/** @throws ERR_CONFIG for an invalid or unsupported address */
export async function resolveTarget(address: string): Promise<RemoteTarget> {
  if (/^https?:/i.test(address) && URL.canParse(address)) return createWebTarget(address);
  const name = redactAddress(address);
  if (!isS3(address)) {
    const rule = `${name}: an address begins with https:// or s3://`;
    throw new SystemError('ERR_CONFIG', `${rule}\ndownload the file, and pass that`);
  }
  const [, bucket = '', key = ''] = /^[^:]+:\/\/([^/]+)\/([^]+)$/.exec(name) ?? [];
  if (key === '' || key.endsWith('/'))
    throw new SystemError('ERR_CONFIG', `${name}: must name a file, as in s3://bucket/data.csv`);
  return createS3Target(bucket, key, await readAwsAccount());
}
