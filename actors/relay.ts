// Process entry on a host reached over ssh. The bootstrap imports it once the package has arrived.
import { serveAgent } from '../src/jobs/launcher/remote/agent.ts';
import type { AgentBoot } from '../src/jobs/launcher/remote/protocol.ts';

export function serve(boot: AgentBoot): void {
  const { stdin: input, stdout: output } = process;
  const catchTermination = (handler: () => void) => {
    const earlier = process.listeners('SIGTERM');
    // In this order, there is no moment in which the signal has its default effect.
    process.on('SIGTERM', handler);
    for (const listener of earlier) process.off('SIGTERM', listener);
  };
  serveAgent({ ...boot, input, output, catchTermination, exit: (code) => process.exit(code) });
}
