// Keeps tests and benchmarks away from the machine's AWS identity. build/setup.mjs sets these variables for all of
// them; a process that gets an environment of its own needs them again (test/tidy-environments.test.ts).
import { fileURLToPath } from 'node:url';

/** A folder beside the bundled tests that does not exist. */
export const emptyHome = fileURLToPath(new URL('no-home', import.meta.url));

export const isolatedAwsVariables = {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: `${emptyHome}/config`,
  AWS_SHARED_CREDENTIALS_FILE: `${emptyHome}/credentials`,
};
