// Checks whether a peer's port is still open. A host that waits for the peer to connect uses it to detect a dead peer.
import { connect } from 'node:net';
import { limits } from '../../../base/limits.ts';

/** `gone`: the machine is there, but the port is closed. `silent`: no answer, which proves nothing. */
export type ProbeResult = 'there' | 'gone' | 'silent';

export function probePort({ host, port }: { host: string; port: number }): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const socket = connect({ host, port }).unref();
    const settle = (result: ProbeResult) => {
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(limits.silenceMs, () => settle('silent'));
    socket.on('connect', () => settle('there'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      settle(code === 'ECONNREFUSED' ? 'gone' : 'silent'),
    );
  });
}
