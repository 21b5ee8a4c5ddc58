// Chooses the S3 endpoint as the AWS SDKs do. The first of these that is set counts:
//
//   AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, s3.endpoint_url in the profile's [services] section, the profile's endpoint_url
//
// Without one, requests go to Amazon. A setting that names an endpoint in any other way is an error, so that data and
// signatures meant for a private server are never sent there.
import { SystemError } from '../../base/errors.ts';
import { redactAddress } from '../../base/files/address.ts';
import type { Endpoint } from './amazon-hosts.ts';
import {
  findSetting,
  isEnabled,
  nameBoth,
  readChoice,
  type AwsSettings,
  type Section,
  type Setting,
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
function checkUrl({ label, value }: Setting): string {
  if (/^https?:\/\/[^\s/?#@][^\s?#@]*$/i.test(value) && URL.canParse(value)) return value;
  const rule = `${label} must be an http:// or https:// URL without a user or query`;
  throw endpointError(`${rule}, got "${redactAddress(value)}"`);
}

/** @throws ERR_CONFIG if a setting seems to name an endpoint; only called if none of the known ones does */
function rejectForeignSettings({ env, profile, services = {} }: AwsSettings): void {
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
  service: 's3' | 'sts',
  settings: AwsSettings,
): string | undefined {
  if (isEnabled(settings, nameBoth('ignore_configured_endpoint_urls'))) return undefined;
  const variable = findSetting(
    settings,
    `AWS_ENDPOINT_URL_${service.toUpperCase()}`,
    'AWS_ENDPOINT_URL',
  );
  const section = settings.profile['services'];
  if (variable === undefined && section !== undefined && settings.services === undefined) {
    const problem = `the AWS profile names [services ${section}], which is not in the config file`;
    throw endpointError(problem);
  }
  const found =
    variable ?? findSetting(settings, `services.${service}.endpoint_url`, 'endpoint_url');
  if (found === undefined && service === 's3') rejectForeignSettings(settings);
  return found && checkUrl(found);
}

/** @throws ERR_CONFIG for an endpoint setting that is not understood */
export function resolveEndpoint(settings: AwsSettings): Endpoint {
  const endpoint = findCustomEndpoint('s3', settings);
  const style = readChoice(settings, ['s3.addressing_style'], ['auto', 'path', 'virtual']);
  const isOn = (...names: readonly string[]) => {
    if (!isEnabled(settings, names)) return false;
    if (endpoint === undefined) return true;
    settings.notes.add(
      `${findSetting(settings, ...names)!.label} has no effect with a custom endpoint`,
    );
    return false;
  };
  const generation = [
    ...nameBoth('s3_us_east_1_regional_endpoint'),
    's3.us_east_1_regional_endpoint',
  ];
  const variant = {
    isFips: isOn(...nameBoth('use_fips_endpoint')),
    isDualStack: isOn('s3.use_dualstack_endpoint', ...nameBoth('use_dualstack_endpoint')),
    isAccelerated: isOn('s3.use_accelerate_endpoint'),
    isLegacy: readChoice(settings, generation, ['regional', 'legacy']) === 'legacy',
  };
  if (variant.isFips && variant.isAccelerated) {
    const rule =
      'use_accelerate_endpoint cannot be combined with use_fips_endpoint or AWS_USE_FIPS_ENDPOINT';
    throw new SystemError('ERR_CONFIG', `${rule}\nremove one of them`);
  }
  return { endpoint, variant, addressing: style === 'auto' ? undefined : style };
}
