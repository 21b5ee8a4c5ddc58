// The final message of a job: rank 0 broadcasts it, and nobody waits for a host that is gone.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { broadcast } from '../../../src/base/collective.ts';
import type { World } from '../../../src/base/world.ts';
import { createWorlds } from '../../helpers/linked-worlds.ts';

const fault = (rank: number) => ({ code: 'ERR_PEER_LOST' as const, message: `rank ${rank} left` });

const unneeded = () => Promise.reject(new Error('rank 0 computes'));

test('final message: losing one host does not prevent delivery to the others', async () => {
  const { worlds, links } = createWorlds();
  const early = broadcast(worlds[1]!, unneeded);
  for (const rank of [0, 1]) links[rank]!.lost(2, fault(2));
  assert.is(await broadcast(worlds[0]!, () => Promise.resolve('saved')), 'saved');
  assert.is(await early, 'saved');
});

test('final message: a host can still read it after rank 0 has exited', async () => {
  const { worlds, links } = createWorlds();
  await broadcast(worlds[0]!, () => Promise.resolve(3));
  for (const rank of [0, 2]) links[1]!.lost(rank, fault(rank));
  assert.is(await broadcast(worlds[1]!, unneeded), 3);
});

test('final message: rank 0 keeps its result even if delivery fails', async () => {
  const { worlds } = createWorlds();
  const stopped = () => Promise.reject(new SystemError('ERR_ABORTED', 'the run was stopped'));
  const world: World = { ...worlds[0]!, allGather: stopped };
  assert.is(await broadcast(world, () => Promise.resolve('saved')), 'saved');
});

test('final message: an error on rank 0, or its loss, reaches the other hosts', async () => {
  const { worlds, links } = createWorlds();
  const codes = [1, 2].map((rank) =>
    broadcast(worlds[rank]!, unneeded).catch((error: SystemError) => error.code),
  );
  const full = () => Promise.reject(new SystemError('ERR_DATA', 'the disk is full'));
  links[2]!.lost(0, fault(0));
  await broadcast(worlds[0]!, full).catch(() => undefined);
  assert.equal(await Promise.all(codes), ['ERR_DATA', 'ERR_PEER_LOST']);
});

test.run();
