// The parts of the AWS SDK that find credentials. They are built into a separate file that is loaded when a bucket is
// used (build/bundles/node.mjs).
export { fromIni } from '@aws-sdk/credential-provider-ini';
export { defaultProvider } from '@aws-sdk/credential-provider-node';
export {
  externalDataInterceptor,
  getHomeDir,
  getProfileName,
  parseKnownFiles,
} from '@smithy/core/config';
