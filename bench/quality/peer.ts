// Asks peer.py for the peer's predictions. One process serves all jobs, because its imports take seconds.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { python } from '../peers/python.ts';
import type { Job } from './job.ts';
import type { Prediction } from './losses.ts';
import { chooseOutput } from './outputs.ts';

export type Peer = ReturnType<typeof startPeer>;

export function startPeer() {
  const script = fileURLToPath(new URL('../../bench/quality/peer.py', import.meta.url));
  const env = { ...process.env, OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const child = spawn(python, ['-B', script], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    /** The predictions for the test rows, or the reason why the peer failed. */
    async predict(job: Job): Promise<Prediction[] | string> {
      const { spec, table, peerOptions: options } = job;
      const output = chooseOutput(job);
      const request = { ...table, more: undefined, name: spec.peer, options, output };
      child.stdin.write(`${JSON.stringify(request)}\n`);
      const answer = await answers.next();
      if (answer.done === true) throw new Error('the peer has exited');
      return JSON.parse(answer.value) as Prediction[] | string;
    },
    close: () => void child.stdin.end(),
  };
}
