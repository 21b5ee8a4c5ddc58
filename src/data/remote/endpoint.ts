// Chooses the S3 endpoint as the AWS SDKs do. The first of these that is set counts:
//
//   AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, s3.endpoint_url in the profile's [services] section, the profile's endpoint_url
//
// Without one, requests go to Amazon. A setting that names an endpoint in any other way is an error, so that data and
// signatures meant for a private server are never sent there.
import { SystemError } from '../../base/errors.ts';
import { redactAddress } from '../../base/files/address.ts';
import type { Section } from './aws-config.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export type EndpointSettings = {
  readonly env: Environment;
  readonly profile: Section;
  /** The [services] section that the profile names; undefined if there is no such section. */
  readonly services: Section | undefined;
};

export type Endpoint = {
  /** Custom endpoint, for MinIO, R2, Ceph and others. */
  readonly endpoint: string | undefined;
  /** The start of Amazon's host name: `s3`, or that of its FIPS or dual-stack endpoints. */
  readonly service?: string;
};

export const defaultRegion = 'us-east-1';

export const formatAmazonHost = (service: string, region: string): string =>
  `${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;

/** Variables of other S3 clients, and misspellings. */
const foreignVariable = /^(AWS_S3|S3|AWS)_ENDPOINT(_?URL)?(_S3)?$/i;
const foreignKey = /^(s3[._-])?(aws_)?endpoint([_-]?url)?(_s3)?$/;

function endpointError(problem: string): SystemError {
  const own = 'set the server in AWS_ENDPOINT_URL_S3, as in https://minio.example:9000';
  const amazon = 'for Amazon S3, set AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true';
  return new SystemError('ERR_CONFIG', `${problem}\n${own}; ${amazon}`);
}

/** @throws ERR_CONFIG unless `value` is the URL of a server */
export function checkUrl(setting: string, value: string): string {
  if (/^https?:\/\/[^\s/?#@][^\s?#@]*$/i.test(value) && URL.canParse(value)) return value;
  const rule = `${setting} must be an http:// or https:// URL without a user or query`;
  throw endpointError(`${rule}, got "${redactAddress(value)}"`);
}

/** @throws ERR_CONFIG if a setting seems to name an endpoint; only called if none of the known ones does */
function rejectForeignSettings({ env, profile, services = {} }: EndpointSettings): void {
  const findKey = (section: Section) => Object.keys(section).find((key) => foreignKey.test(key));
  const variable = Object.keys(env).find((name) => env[name] && foreignVariable.test(name));
  const [inProfile, inServices] = [findKey(profile), findKey(services)];
  const setting =
    variable ??
    (inProfile && `${inProfile} in the AWS profile`) ??
    (inServices && `${inServices} in [services ${profile['services']}]`) ??
    (services['s3'] ? `s3 in [services ${profile['services']}]` : undefined);
  if (setting) throw endpointError(`${setting} is not a valid S3 endpoint`);
}

function findCustomEndpoint(settings: EndpointSettings): string | undefined {
  const { env, profile, services } = settings;
  const variable = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'].find((name) => env[name]);
  if (variable !== undefined) return checkUrl(variable, env[variable]!);
  const section = `[services ${profile['services']}]`;
  if (profile['services'] !== undefined && services === undefined) {
    throw endpointError(`the AWS profile names ${section}, which is not in the config file`);
  }
  const [specific, general] = [services?.['s3.endpoint_url'], profile['endpoint_url']];
  if (specific !== undefined) return checkUrl(`endpoint_url in ${section}`, specific);
  if (general !== undefined) return checkUrl('endpoint_url in the AWS profile', general);
  rejectForeignSettings(settings);
  return undefined;
}

/** @throws ERR_CONFIG for an endpoint setting that is not understood */
export function resolveEndpoint(settings: EndpointSettings): Endpoint {
  const { env, profile } = settings;
  const isOn = (key: string) =>
    (env[`AWS_${key.toUpperCase()}`] || profile[key])?.toLowerCase() === 'true';
  const fips = isOn('use_fips_endpoint') ? '-fips' : '';
  return {
    endpoint: isOn('ignore_configured_endpoint_urls') ? undefined : findCustomEndpoint(settings),
    service: `s3${fips}${isOn('use_dualstack_endpoint') ? '.dualstack' : ''}`,
  };
}
