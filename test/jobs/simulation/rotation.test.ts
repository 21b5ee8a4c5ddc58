// Rotation of lda: workers sample disjoint words at the same time, each with a copy of the topic totals. The claims
// about it, with the numbers of docs/petuum-claims.md, are tested on simulated hosts from the blocks and copies.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { LdaOptions } from '../../../src/models/topics/lda/layout.ts';
import type { ldaRotation } from '../../../src/models/topics/lda/program.ts';
import type { AnyProgram, Context } from '../../../src/engine/program/program.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { withFolder } from '../../helpers/command.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { formatLibsvm, plantTopics } from '../../helpers/lda.ts';
import { a9aJob, trainSimulated } from '../../helpers/simulate.ts';

type Stratum = {
  /** Words of each block that is sampled, and who does it. */
  readonly blocks: { readonly part: number; readonly first: number; readonly last: number }[];
  /** Σ_p ‖s̃_p − s‖₁ by the copies that the parts leave behind. */
  distance: number;
};

/** Trains lda on three simulated hosts; returns the strata by pass, and the program's reports of the pass. */
async function rotated(partitions: number) {
  const known = plantTopics(createTestPrng(5), { topics: 6, documents: 400, length: 40 });
  const passes: { readonly strata: readonly Stratum[]; readonly drift: number }[] = [];
  let strata: Stratum[] = [];
  const copies: number[][] = [];
  const change = (any: AnyProgram): AnyProgram => {
    const program = any as typeof ldaRotation;
    return {
      ...program,
      schedule(ctx) {
        const works = program.schedule!(ctx);
        if (works?.[0]?.phase === 'sample') strata.push({ blocks: [], distance: 0 });
        return works;
      },
      push(ctx, work) {
        if (work.phase !== 'sample') return program.push(ctx, work);
        const words = (block: number) => ctx.arena.i32[ctx.buffer('blocks') / 4 + block]!;
        for (const block of work.items) {
          const [part, column] = [Math.floor(block / ctx.partitions), block % ctx.partitions];
          strata.at(-1).blocks.push({ part, first: words(column), last: words(column + 1) });
        }
        const result = program.push(ctx, work);
        for (const part of work.items.map((block) => Math.floor(block / ctx.partitions)))
          copies[part] = readCounts(ctx, 'copies', part);
        return result;
      },
      pull(ctx, partials) {
        const stratum = strata.at(-1);
        if (stratum?.distance === 0)
          stratum.distance = measureDistance(readCounts(ctx, 'totals', 0), copies);
        program.pull!(ctx, partials);
      },
    } satisfies typeof ldaRotation;
  };
  await withFolder(async (folder) => {
    const data = join(folder, 'train.svm');
    writeFileSync(data, formatLibsvm(known.documents));
    const job = {
      model: 'lda',
      options: { 'n-components': 6 },
      data: [data],
      maxIter: 8,
      partitions,
    };
    await trainSimulated(a9aJob(job), [1, 2, 1], noFaults, change, (event) => {
      if (event.kind !== 'progress' || event.values['drift'] === undefined) return;
      passes.push({ strata, drift: event.values['drift'] });
      strata = [];
    });
  });
  return { passes, tokens: known.documents.flat().length, words: known.words };
}

function readCounts(
  { arena, buffer, options: { nComponents } }: Context<LdaOptions>,
  name: string,
  index: number,
) {
  const at = buffer(name) / 4 + index * nComponents;
  return Array.from(arena.i32.subarray(at, at + nComponents));
}

/** Distance between the totals of topics that each part ends with and the true ones. */
function measureDistance(before: readonly number[], copies: readonly number[][]): number {
  const gained = (k: number) => copies.reduce((sum, copy) => sum + copy[k]! - before[k]!, 0);
  const now = before.map((own, k) => own + gained(k));
  return copies.flat().reduce((sum, own, i) => sum + Math.abs(own - now[i % now.length]!), 0);
}

test('T13: the topic total error Δ shrinks, and is zero with one partition', async () => {
  const { passes, tokens } = await rotated(8);
  for (const { strata, drift } of passes) {
    const most = Math.max(...strata.map(({ distance }) => distance)) / (8 * tokens);
    assert.ok(Math.abs(drift - most) < 1e-12, `it says ${drift}, and is ${most}`);
  }
  const [first, last] = [passes[0]!.drift, passes.at(-1).drift];
  assert.ok(first <= 2 && last > 0 && last < first / 5, `${first} → ${last}`);
  const alone = await rotated(1);
  assert.ok(alone.passes.every(({ drift }) => drift === 0));
});

test('T15: workers sample disjoint words, and a pass covers each word in all partitions', async () => {
  const { passes, words } = await rotated(8);
  for (const { strata } of passes) {
    const visits = new Map<string, number>();
    assert.is(strata.length, 8);
    for (const { blocks } of strata) {
      const inOrder = [...blocks].sort((a, b) => a.first - b.first);
      assert.is(new Set(blocks.map(({ part }) => part)).size, 8, 'each part has one block');
      let next = 0;
      for (const { part, first, last } of inOrder) {
        assert.is(first, next, `words from ${next} on are sampled by nobody, or twice`);
        next = last;
        visits.set(`${part} ${first}`, 1);
      }
      assert.is(next, words);
    }
    assert.is(visits.size, 64);
  }
});

test.run();
