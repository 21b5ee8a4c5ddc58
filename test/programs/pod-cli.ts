// The real command line, except that tiny models are saved in parts. It lingers after a success, as a container does,
// so that a fault can strike then, too.
import { setTimeout as sleep } from 'node:timers/promises';
import { runCommandLine } from '../../src/apps/cli/command-line.ts';
import { endProcess, createSafeStreams } from '../../src/apps/cli/streams.ts';
import { forkHost } from '../../src/jobs/launcher/fork-host.ts';
import { catalogue as models } from '../../src/models/catalogue.ts';
import { applySmallLimits } from '../helpers/small-parts.ts';

applySmallLimits();
const hostEntry = new URL('./pod-host.js', import.meta.url);
const streams = createSafeStreams();
const code = await runCommandLine(process.argv.slice(2), {
  models,
  hostEntry,
  startHost: () => forkHost(hostEntry),
  streams,
  variables: process.env,
});
if (code === 0) await sleep(process.env['RANK'] === '0' ? 600 : 200);
endProcess(code, streams);
