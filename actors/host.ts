// Process entry of a host. It runs one job for its parent: the process monitor (src/jobs/launcher/monitor.ts), the launcher
// (src/jobs/launcher) or, over ssh, the remote agent. The first worker starts while this thread loads the rest, host-job.ts.
import { loadCompiled } from '../src/base/code-cache.ts';
import { isRevectorizing } from '../src/base/revectorizer.ts';
import { stopSignals, warningSignals } from '../src/base/signals.ts';
import type { StopSignal, WarningSignal } from '../src/base/signals.ts';
import { startThread } from '../src/engine/supervisor/thread.ts';

// Signals end nothing here: only the process monitor decides when to stop, and with which exit code. Ctrl-C, a closed terminal and
// a service manager all signal the whole process group.
const names = [...Object.keys(stopSignals), ...warningSignals] as (StopSignal | WarningSignal)[];
for (const name of names) process.on(name, () => undefined);

if (process.send === undefined) {
  process.stderr.write('this is a part of perpetuum: run the command perpetuum itself\n');
  process.exitCode = 2;
} else {
  const worker = startThread('worker');
  const program = new URL('./program.cjs', import.meta.url);
  const kind = isRevectorizing() ? 'wide-host' : 'host';
  const { exports, keep } = loadCompiled<typeof import('./program.ts')>(program, kind);
  process.once('exit', () => keep());
  void exports.serveHost(worker);
}
