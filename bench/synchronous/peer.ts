// Runs peer.py on one thread, and gives it the inputs of a call as NumPy arrays.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { python } from '../peers/python.ts';
import type { Input, Inputs, PeerCode } from './call.ts';

function writeInput(input: Input, path: string) {
  const [first] = input;
  if (typeof first === 'string') return { texts: input };
  if (typeof first === 'number') {
    writeFileSync(path, Float64Array.from(input as number[]));
    const type = input.every(Number.isInteger) ? 'int64' : 'float64';
    return { path, shape: [input.length], stored: 'float64', type };
  }
  const { length } = first!;
  const type = first instanceof Float32Array ? 'float32' : 'float64';
  const cells = new (type === 'float32' ? Float32Array : Float64Array)(input.length * length);
  input.forEach((row, i) => cells.set(row as number[], i * length));
  writeFileSync(path, cells);
  return { path, shape: [input.length, length], stored: type, type };
}

export function startPeer(folder: string) {
  const env = { ...process.env, OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const child = spawn(python, ['bench/synchronous/peer.py'], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const replies = createInterface(child.stdout)[Symbol.asyncIterator]();
  async function send(request: object): Promise<number> {
    child.stdin.write(`${JSON.stringify(request)}\n`);
    const reply = await replies.next();
    if (reply.done || reply.value === 'failed') throw new Error('the peer has failed');
    return Number(reply.value);
  }
  return {
    async prepare(code: PeerCode, inputs: Inputs): Promise<void> {
      const files = Object.entries(inputs).map(
        ([name, input]) => [name, writeInput(input, join(folder, name))] as const,
      );
      await send({ ...code, inputs: Object.fromEntries(files) });
    },
    /** Processor time of so many calls, in ms. */
    time: (repeats: number) => send({ repeats }),
    close: () => void child.stdin.end(),
  };
}
