// Writes to a piece on another host: the last write wins, as it does locally.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { createSharing } from '../../../src/engine/runtime/sharing.ts';
import { createFirstOfTwo } from '../../helpers/first-of-two.ts';

const program = defineProgram({
  name: 'sends',
  tables: () => [],
  pieces: () => ({ blocks: 2 }),
  schedule: () => undefined,
  start: () => undefined,
  push: () => undefined,
});

/** Ranges of what is sent, [at, first byte in the piece, bytes] each, as the other host gets it. */
function listSentRanges(sends: readonly (readonly [number, number, number])[]): number[][] {
  const { arena, plan } = createFirstOfTwo(program, {});
  const sharing = createSharing(arena, plan);
  for (const [at, first, bytes] of sends) {
    sharing.send(1, { at, bytes }, { name: 'blocks', piece: 0, first });
  }
  return sharing.take().flatMap((message) => {
    const parts = message.kind === 'shared' ? message.ranges : [];
    return Array.from({ length: parts.length / 4 }, (_, i) => {
      const [at = 0, , from = 0, bytes = 0] = parts.slice(4 * i);
      return [at, from, bytes];
    });
  });
}

test('sharing: sends that overlap in the piece arrive in the order of the calls', () => {
  const sends = [
    [4096, 8, 16],
    [8192, 0, 16],
    [4096, 8, 4],
  ] as const;
  assert.equal(listSentRanges(sends), sends);
});

test('sharing: adjacent sends are merged, and disjoint ones are sorted by offset', () => {
  const sends = [
    [8192, 32, 8],
    [4104, 8, 8],
    [4096, 0, 12],
  ] as const;
  const joined = [
    [4096, 0, 16],
    [8192, 32, 8],
  ];
  assert.equal(listSentRanges(sends), joined);
});

test.run();
