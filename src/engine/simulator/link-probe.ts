// Measures what the transport costs on this machine, between two hosts on the loopback interface. Both ends share one
// thread, so a result is the processor time of sender and receiver together.
import { randomBytes, randomUUID } from 'node:crypto';
import { fromFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { joinMesh, type Mesh } from '../transport/tcp/mesh.ts';

export type LinkCosts = {
  /** Time to deliver a small packet. */
  readonly packetMs: number;
  readonly bytesPerMs: number;
};

const warmUpTrips = 500;
const smallTrips = 500;
const largeTrips = 16;

async function connectPair(): Promise<readonly [Mesh, Mesh]> {
  const [host, runId] = ['127.0.0.1', randomUUID()];
  const common = { size: 2, host, bind: host, runId, secret: randomBytes(32), insecure: true };
  const options = { ...common, threads: 1, version: 'probe', log: () => undefined };
  let onListening: (port: number) => void = () => undefined;
  const listening = new Promise<number>((resolve) => (onListening = resolve));
  return Promise.all([
    joinMesh({ ...options, rank: 0, port: 0, onListening }),
    listening.then((port) => joinMesh({ ...options, rank: 1, port })),
  ]);
}

export async function probeLink(): Promise<LinkCosts> {
  const meshes = await connectPair();
  let arrival = { resolve: (): void => undefined, reject: (_: Error): void => undefined };
  for (const mesh of meshes) {
    mesh.attach({
      packet: () => arrival.resolve(),
      onDrain: () => undefined,
      lost: (_, fault) => arrival.reject(fromFault(fault)),
    });
  }
  /** Mean time for one direction, while the two ends take turns. */
  const measure = async (trips: number, bytes: number) => {
    const payload = new Uint8Array(bytes);
    const startMs = performance.now();
    for (let step = 0; step < 2 * trips; step++) {
      await new Promise<void>((resolve, reject) => {
        arrival = { resolve, reject };
        meshes[step % 2]!.send(1 - (step % 2), { header: { step }, payload });
      });
    }
    return (performance.now() - startMs) / (2 * trips);
  };
  try {
    await measure(warmUpTrips, 0);
    const packetMs = await measure(smallTrips, 0);
    return {
      packetMs,
      bytesPerMs: limits.wireBytes / (await measure(largeTrips, limits.wireBytes)),
    };
  } finally {
    await Promise.all(meshes.map((mesh) => mesh.close()));
  }
}
