// Process entry on a host reached over ssh. The bootstrap imports it once the package has arrived.
import { serveRelay } from '../src/jobs/launcher/remote/relay.ts';
import type { RelayBoot } from '../src/jobs/launcher/remote/protocol.ts';

export function serve(boot: RelayBoot): void {
  const { stdin: input, stdout: output } = process;
  serveRelay({ ...boot, input, output, exit: (code) => process.exit(code) });
}
