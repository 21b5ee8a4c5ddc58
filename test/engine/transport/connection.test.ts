// Frame batching and backpressure, over a mock socket that counts writes.
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Frame } from '../../../src/engine/transport/frame.ts';
import { Connection } from '../../../src/engine/transport/tcp/connection.ts';

const createFrame = (seq: number, bytes: number): Frame => ({
  kind: 'packet',
  fromIncarnation: 1,
  toIncarnation: 2,
  seq,
  ack: 0,
  credit: 0,
  header: Uint8Array.of(0xc0),
  payload: new Uint8Array(bytes).fill(seq),
});

/** A socket that takes what is written when `release` is called, or at once. */
class FakeSocket extends Duplex {
  readonly calls: Buffer[] = [];
  readonly isSlow: boolean;
  release: (() => void) | undefined;
  constructor(isSlow: boolean) {
    super();
    this.isSlow = isSlow;
  }
  setNoDelay(): void {}
  override _read(): void {}
  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.#take(Buffer.from(chunk), done);
  }
  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.#take(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }
  #take(bytes: Buffer, done: () => void): void {
    this.calls.push(bytes);
    if (this.isSlow) this.release = done;
    else done();
  }
}

function open({ isSlow = false, checksums = true } = {}) {
  const socket = new FakeSocket(isSlow);
  const ignore = { onFrame: () => undefined, onClose: () => undefined };
  const sender = new Connection(socket as unknown as Socket, checksums, ignore);
  /** Sequence number and size of each frame that the other end finds in what was written. */
  const received = () => {
    const frames: (readonly [number, number])[] = [];
    const other = new FakeSocket(false) as unknown as Socket;
    const handlers = {
      onFrame: ({ seq, payload }: Frame) => {
        assert.ok(payload.every((value) => value === seq));
        frames.push([seq, payload.length]);
      },
      onClose: (why: string) => assert.unreachable(why),
    };
    const receiver = new Connection(other, checksums, handlers);
    receiver.promote(handlers);
    receiver.take(Buffer.concat(socket.calls));
    return frames;
  };
  return { socket, sender, received };
}

const nextTick = () => new Promise<void>((resolve) => setImmediate(resolve));

for (const checksums of [true, false]) {
  test(`connection: frames of one tick are sent in one write (checksums: ${checksums})`, async () => {
    const { socket, sender, received } = open({ checksums });
    const sizes = [10, 40_000, 20, 90_000, 0];
    sizes.forEach((bytes, seq) => sender.write(createFrame(seq, bytes)));
    await nextTick();
    assert.is(socket.calls.length, 1);
    assert.equal(
      received(),
      sizes.map((bytes, seq) => [seq, bytes]),
    );
  });
}

test('connection: a full socket gets no more until it has drained', async () => {
  const { socket, sender, received } = open({ isSlow: true });
  const all = Array.from({ length: 20 }, (_, seq) => [seq, 60_000] as const);
  for (const [seq, bytes] of all) sender.write(createFrame(seq, bytes));
  await nextTick();
  assert.ok(socket.writableLength < 400_000, `${socket.writableLength} bytes wait`);
  while (socket.release !== undefined) {
    const { release } = socket;
    socket.release = undefined;
    release();
    await nextTick();
  }
  assert.equal(received(), all);
});

test.run();
