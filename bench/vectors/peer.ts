// Calls the functions of peer.py. One process serves all jobs, so numba compiles only once.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { isInstalled } from '../peers/programs.ts';

const python = process.env['PERPETUUM_BENCH_VECTORS_PYTHON'] ?? 'python3';
const hint =
  'PERPETUUM_BENCH_VECTORS_PYTHON names a Python with bench/peers/environment-vectors.yml';

export type Peer = {
  call<Result>(name: string, args: object): Promise<Result>;
  close(): void;
};

export function startPeer(): Peer | undefined {
  if (!isInstalled('hnswlib', [python, '-c', 'import hnswlib, sklearn'], hint)) return undefined;
  const child = spawn(python, ['bench/vectors/peer.py'], { stdio: ['pipe', 'pipe', 'inherit'] });
  const replies = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async call(name, args) {
      child.stdin.write(`${JSON.stringify([name, args])}\n`);
      const reply = await replies.next();
      if (reply.done) throw new Error(`the peer has failed in ${name}`);
      return JSON.parse(reply.value) as never;
    },
    close: () => void child.stdin.end(),
  };
}
