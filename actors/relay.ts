// Process entry on a host reached over ssh. The bootstrap imports it once the package has arrived.
import { serveAgent } from '../src/jobs/launcher/remote/agent.ts';
import type { AgentBoot } from '../src/jobs/launcher/remote/protocol.ts';

export function serve(boot: AgentBoot): void {
  const { stdin: input, stdout: output } = process;
  serveAgent({ ...boot, input, output, exit: (code) => process.exit(code) });
}
