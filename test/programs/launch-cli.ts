// The command line over the fake models and hosts that really join, for the launcher's tests.
import { runCommandLine } from '../../src/apps/cli/command-line.ts';
import { endProcess, createSafeStreams } from '../../src/apps/cli/streams.ts';
import { forkHost } from '../../src/jobs/launcher/fork-host.ts';
import { fakeModels } from '../helpers/fake-models.ts';

const hostEntry = new URL('./launch-host.js', import.meta.url);
const streams = createSafeStreams();
const code = await runCommandLine(process.argv.slice(2), {
  models: fakeModels,
  hostEntry,
  startHost: () => forkHost(hostEntry),
  streams,
  variables: process.env,
});
endProcess(code, streams);
