// The host process of pod-cli.ts.
import { serveMonitor } from '../../src/jobs/launcher/host-process.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { applySmallLimits } from '../helpers/small-parts.ts';

applySmallLimits();
process.on('SIGTERM', () => undefined);
serveMonitor({ channel: process, exit: (code) => process.exit(code), runJob, folder: undefined });
