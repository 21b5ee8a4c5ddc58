// Distributes parse tasks over the hosts, and exchanges their answers.
import { partitionsOf } from '../../base/world.ts';
import type { Session } from './session.ts';
import { deserialize, serialize } from 'node:v8';
import { assert } from '../../base/assert.ts';
import type { Failure, ParseResult, ParseTask } from '../tasks.ts';
import { leastOf, sumOf, upTo, where } from '../../base/lists.ts';

type Answer = ParseResult | Failure;

export const isBroken = (answer: Answer): boolean =>
  answer.kind === 'failure' || answer.violation !== undefined;

/** Assigns each task to a host, so that a host's share of the bytes matches its share of the partitions. */
function holdersOf({ world, partitions }: Session, weights: readonly number[]): number[] {
  const ends = world.threads.map((_, rank) => partitionsOf(world, partitions, rank).last);
  const total = sumOf(weights);
  let before = 0;
  return weights.map((weight) => {
    const middle = ((before + weight / 2) / total) * partitions;
    before += weight;
    const rank = ends.findIndex((end) => middle < end);
    return rank < 0 ? world.size - 1 : rank;
  });
}

/**
 * Runs `tasks` on all hosts; hosts that hold all rows run all tasks. Returns the answers up to the first failure or
 * violation, and for each task whether this host ran it and holds its blocks.
 */
export async function askShared(session: Session, tasks: readonly ParseTask[]) {
  const { world, whole, talk } = session;
  const weights = tasks.map(({ source: { endsAt, chunkBytes }, chunk }) =>
    Math.min(endsAt - chunk * chunkBytes, chunkBytes),
  );
  const holders = holdersOf(session, weights);
  const here = holders.map((rank) => whole || rank === world.rank);
  const mine = where(here, Boolean);
  session.expect(sumOf(mine, (i) => weights[i]!));
  const found = await session.askAll(
    tasks.filter((_, i) => here[i]),
    isBroken,
  );
  const own = found.map((answer, i) => [mine[i]!, answer] as const);
  // Answers are cheap to send to all hosts: a few hundred bytes per MiB of text, plus the row names.
  const told = own.filter(([i, answer]) => isBroken(answer) || holders[i] === world.rank);
  // Copy first: deserialized arrays would otherwise be views into the buffer that the hosts share.
  const reports = (await talk.gather(serialize(told))).flatMap(
    (bytes) => deserialize(Uint8Array.from(bytes)) as typeof own,
  );
  // Precedence for each task: a failure, then this host's own answer, then another host's.
  const broken = reports.filter(([, answer]) => isBroken(answer));
  const byTask = new Map([...reports, ...own, ...broken.reverse()]);
  const count = Math.min(tasks.length, leastOf(broken, ([i]) => i) + 1);
  const answers = upTo(count).map((i) => byTask.get(i)!);
  assert(answers.every(Boolean), 'tasks before the first that failed have answers');
  return { answers, here };
}
