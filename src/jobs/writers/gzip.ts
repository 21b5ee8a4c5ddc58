// Compresses output on its way to a sink, as one gzip member.
import { finished } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

/** On columns of numbers, higher levels take several times as long and save little. */
const level = 3;

export function openGzip(sink: (bytes: Uint8Array) => Promise<void>) {
  const stream = createGzip({ level, chunkSize: 2 ** 18 });
  const ready: Uint8Array[] = [];
  stream.on('data', (bytes: Uint8Array) => ready.push(bytes));
  const ended = finished(stream);
  // A failure is thrown by `write` or `finish`.
  ended.catch(() => undefined);
  const drain = async () => {
    while (ready.length > 0) await sink(ready.shift()!);
  };
  return {
    write: (bytes: Uint8Array): Promise<void> =>
      new Promise<void>((resolve, reject) => {
        stream.write(bytes, (error) => (error ? reject(error) : resolve()));
      }).then(drain),
    async finish(): Promise<void> {
      stream.end();
      await ended;
      await drain();
    },
    close: (): void => void stream.destroy(),
  };
}
