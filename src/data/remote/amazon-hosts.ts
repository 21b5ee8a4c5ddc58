// The host names of Amazon's S3, and of a bucket on any server, by the SDKs' endpoint rules. Pure.
import { isIP } from 'node:net';
import { SystemError } from '../../base/errors.ts';

export const defaultRegion = 'us-east-1';

/** Which of Amazon's endpoints is wanted. `isLegacy`: the global one, in us-east-1. */
type HostVariant = Partial<
  Readonly<Record<'isFips' | 'isDualStack' | 'isAccelerated' | 'isLegacy', boolean>>
>;

export type Endpoint = {
  /** Custom endpoint, for MinIO, R2, Ceph and others. */
  readonly endpoint: string | undefined;
  readonly variant?: HostVariant;
  /** Where the bucket's name goes. By default it is in the host name at Amazon, and in the path elsewhere. */
  readonly addressing?: 'path' | 'virtual' | undefined;
};

/** The start of a partition's regions, and its domain. */
const partitions = [
  ['cn-', 'amazonaws.com.cn'],
  ['eusc-', 'amazonaws.eu'],
  ['us-iso-', 'c2s.ic.gov'],
  ['us-isob-', 'sc2s.sgov.gov'],
  ['us-isof-', 'csp.hci.ic.gov'],
  ['eu-isoe-', 'cloud.adc-e.uk'],
  ['', 'amazonaws.com'],
] as const;

function formatS3Host(region: string, variant: HostVariant): string {
  const { isFips, isDualStack, isAccelerated, isLegacy } = variant;
  const name = isAccelerated ? 's3-accelerate' : isFips ? 's3-fips' : 's3';
  const isGlobal =
    isAccelerated || (isLegacy && !isFips && !isDualStack && region === defaultRegion);
  const [, domain] = partitions.find(([start]) => region.startsWith(start))!;
  return [name, isDualStack && 'dualstack', !isGlobal && region, domain].filter(Boolean).join('.');
}

/** A certificate does not cover a bucket with a dot in its name. */
const fitsHostName = (bucket: string, { protocol, hostname }: URL) =>
  /^[a-z\d]([a-z\d.-]{0,61}[a-z\d])?$/.test(bucket) &&
  (protocol === 'http:' || !bucket.includes('.')) &&
  isIP(hostname.replace(/^\[|\]$/g, '')) === 0;

/** The URL of a bucket, without a slash at its end. @throws ERR_CONFIG for a kind of bucket that is not supported */
export function formatBucketUrl(
  bucket: string,
  { region, endpoint, variant = {}, addressing }: Endpoint & { readonly region: string },
): string {
  const isAmazon = endpoint === undefined;
  if (isAmazon && /^arn:|--xa?-s3$|\.mrap$/.test(bucket)) {
    const rule = `s3://${bucket}: ARNs, multi-region access points and directory buckets are not supported`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nname a general purpose bucket, or an access point's alias`,
    );
  }
  const url = new URL(endpoint ?? `https://${formatS3Host(region, variant)}`);
  const base = url.pathname.replace(/(?<!\/)\/+$/, '');
  const isVirtual = (addressing ?? (isAmazon ? 'virtual' : 'path')) === 'virtual';
  if (isVirtual && fitsHostName(bucket, url))
    return `${url.protocol}//${bucket}.${url.host}${base}`;
  if (!isAmazon || !variant.isAccelerated) return `${url.origin}${base}/${bucket}`;
  const rule = `s3://${bucket}: use_accelerate_endpoint needs a bucket without dots, and not addressing_style = path`;
  throw new SystemError('ERR_CONFIG', `${rule}\nremove it from the AWS profile`);
}
