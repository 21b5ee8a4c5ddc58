// A TCP proxy that holds every chunk back for a while: delay and jitter where the kernel offers no
// way to shape a link. Bytes stay in order, as TCP keeps them.
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '../../src/base/prng.ts';

export type SlowProxy = { readonly port: number; chunks(): number; close(): void };

type SlowLink = { readonly delayMs: number; readonly jitterMs: number; readonly prng: Prng };

/** Each direction waits `delayMs` and anything up to `jitterMs` more. */
export function startSlowProxy(targetPort: number, link: SlowLink): Promise<SlowProxy> {
  const sockets = new Set<Socket>();
  let chunks = 0;
  const forward = (from: Socket, to: Socket) => {
    sockets.add(from);
    let previous = Promise.resolve();
    const later = (act: () => void) => {
      const ms = link.delayMs + link.prng.uniform() * link.jitterMs;
      const delay = ms > 0 ? sleep(ms) : undefined;
      previous = Promise.all([previous, delay]).then(act);
    };
    from.setNoDelay(true);
    from.on('data', (chunk: Buffer) => {
      chunks += 1;
      later(() => !to.destroyed && to.write(chunk));
    });
    from.on('error', () => to.destroy());
    from.on('end', () => later(() => to.end()));
    from.on('close', () => sockets.delete(from));
  };
  const server = createServer((client) => {
    const target = connect({ host: '127.0.0.1', port: targetPort });
    forward(client, target);
    forward(target, client);
  });
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      const close = () => {
        server.close();
        for (const socket of sockets) socket.destroy();
      };
      resolve({ port, chunks: () => chunks, close });
    });
  });
}
