// Chooses the S3 endpoint as the AWS SDKs do. The first of these that is set counts:
//
//   AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, s3.endpoint_url in the profile's [services] section, the profile's endpoint_url
//
// Without one, requests go to Amazon. A setting that names an endpoint in any other way is an error, so that data and
// signatures meant for a private server are never sent there.
import { SystemError } from '../../base/errors.ts';
import { redactAddress } from '../../base/files/address.ts';
import type { Endpoint, HostVariant } from './amazon-hosts.ts';
import type { Section } from './aws-config.ts';
import {
  findSetting,
  hasValue,
  readSetting,
  type SettingValue,
  type SettingSources,
} from './aws-settings.ts';

/** Variables of other S3 clients, and misspellings. */
const foreignVariable = /^(AWS_S3|S3|AWS)_ENDPOINT(_?URL)?(_S3)?$/i;
const foreignKey = /^(s3[._-])?(aws_)?endpoint([_-]?url)?(_s3)?$/;

function endpointError(problem: string): SystemError {
  const own = 'set the server in AWS_ENDPOINT_URL_S3, as in https://minio.example:9000';
  const amazon = 'for Amazon S3, set AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true';
  return new SystemError('ERR_CONFIG', `${problem}\n${own}; ${amazon}`);
}

/** @throws ERR_CONFIG unless `value` is the URL of a server */
function checkUrl({ label, value }: SettingValue): string {
  if (/^https?:\/\/[^\s/?#@][^\s?#@]*$/i.test(value) && URL.canParse(value)) return value;
  const rule = `${label} must be an http:// or https:// URL without a user or query`;
  throw endpointError(`${rule}, got "${redactAddress(value)}"`);
}

/** @throws ERR_CONFIG if a setting seems to name an endpoint; only called if none of the known ones does */
function rejectForeignSettings({ env = {}, profile = {}, services = {} }: SettingSources): void {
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

/** The custom endpoint of a service. @throws ERR_CONFIG if it is no URL */
export function findCustomEndpoint(
  key: 's3Endpoint' | 'stsEndpoint',
  sources: SettingSources,
): string | undefined {
  if (hasValue('ignoreEndpoints', sources)) return undefined;
  const section = readSetting('services', sources);
  const variable = findSetting(key, { env: sources.env ?? {} });
  if (variable === undefined && section !== undefined && sources.services === undefined) {
    const problem = `the AWS profile names [services ${section}], which is not in the config file`;
    throw endpointError(problem);
  }
  const found = findSetting(key, sources);
  if (found === undefined && key === 's3Endpoint') rejectForeignSettings(sources);
  return found && checkUrl(found);
}

/** The settings that choose among Amazon's endpoints. */
const variantKeys = ['fips', 'dualStack', 's3DualStack', 'accelerate'] as const;

/** `notes`: the settings that have no effect. @throws ERR_CONFIG for an endpoint setting that is not understood */
export function resolveEndpoint(
  sources: SettingSources,
): Endpoint & { readonly notes: readonly string[] } {
  const endpoint = findCustomEndpoint('s3Endpoint', sources);
  const addressing = (['path', 'virtual'] as const).find((style) =>
    hasValue('addressing', sources, style),
  );
  if (endpoint !== undefined) {
    const notes = variantKeys
      .filter((key) => hasValue(key, sources))
      .map((key) => `${findSetting(key, sources)!.label} has no effect with a custom endpoint`);
    return { endpoint, addressing, notes };
  }
  const variant: HostVariant = {
    isFips: hasValue('fips', sources),
    isDualStack: hasValue(
      readSetting('s3DualStack', sources) ? 's3DualStack' : 'dualStack',
      sources,
    ),
    isAccelerated: hasValue('accelerate', sources),
    isLegacy: hasValue('s3Generation', sources, 'legacy'),
  };
  if (variant.isFips && variant.isAccelerated) {
    const rule = `use_accelerate_endpoint cannot be combined with ${findSetting('fips', sources)!.label}`;
    throw new SystemError('ERR_CONFIG', `${rule}\nremove one of them`);
  }
  return { endpoint, variant, addressing, notes: [] };
}
