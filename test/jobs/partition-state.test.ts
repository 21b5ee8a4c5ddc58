// Partition-local state (`ctx.local`) moves with its partition and is checkpointed.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { resumeTraining, takeAllCheckpoints } from '../helpers/resumed.ts';

/** Gradient steps with momentum: each partition keeps its velocity, and the last error of each of its rows. */
const step = `
  const stepOf = ({ local: { velocity, errors }, rows }, w) => {
    let [i, loss] = [0, 0];
    velocity.forEach((v, j) => (velocity[j] = v / 2));
    for (const row of rows) {
      const error = row.y - row.dot(w);
      row.addTo(velocity, (error + errors[i] / 10) / 100);
      errors[i++] = error;
      loss += error * error;
    }
    return { loss, velocity: [...velocity] };
  };
  const common = {
    name: 'momentum',
    labels: 'number',
    maxIter: 5,
    local: ({ data }, { rows }) => ({
      velocity: new Float64Array(data.columns),
      errors: new Float32Array(rows).fill(1),
    }),
    tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  };`;

const programs = {
  short: `import { defineSamples } from 'perpetuum';${step}
  export const program = defineSamples({
    ...common,
    start: () => ({ made: 'by each process' }),
    push(ctx) {
      const { loss, velocity } = stepOf({ local: ctx.local, rows: ctx.rows() }, ctx.table('w').get(0));
      ctx.table('w').inc(0, velocity);
      ctx.sum({ loss, rows: ctx.rows().count });
    },
  });`,
  scheduled: `import { defineProgram, stepwise, walkPasses } from 'perpetuum';${step}
  export const program = defineProgram({
    ...common,
    sharded: true,
    start: () => undefined,
    push: (ctx) =>
      ctx.rows().partitions.map((rows) => stepOf({ local: rows.local, rows }, ctx.table('w').get(0))),
    ...stepwise(function* (ctx) {
      yield* walkPasses(ctx, {
        *begin() { return { pass: 0 }; },
        *pass(state) {
          const parts = (yield Array(ctx.workers).fill(0)).flat();
          for (const { velocity } of parts) ctx.table('w').inc(0, velocity);
          ctx.report({ pass: ++state.pass, objective: parts.reduce((sum, { loss }) => sum + loss, 0) });
          return state.pass === ctx.options.passes;
        },
        checkpoint: ({ }) => ({ w: 8 }),
      });
    }),
  });`,
};
const data = Array.from({ length: 130 }, (_, i) => `${(i % 7) - (i % 5) / 5},${i % 7},${i % 5}\n`);

const sites = [{ threads: [2] }, { threads: [1] }, { threads: [1, 2] }];

for (const [name, code] of Object.entries(programs)) {
  test(`partition state: ${name} resumes bit-identically on other hosts`, () =>
    withFolder(async (folder) => {
      mkdirSync(join(folder, 'node_modules'));
      symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
      writeFileSync(join(folder, 'momentum.mjs'), code);
      writeFileSync(join(folder, 'data.csv'), data.join(''));
      const line = `${join(folder, 'momentum.mjs')} ${join(folder, 'data.csv')} --label 0 --consistency bsp`;
      const hashes = [];
      for (const place of sites) {
        const { done, states } = await takeAllCheckpoints(line, place);
        hashes.push(done.modelHash);
        // Several hosts end a run to save it, which takes a pass.
        assert.ok(states.length >= 2, `${states.length} states on ${place.threads.length} hosts`);
        for (const state of [states[0], states.at(-1)]) {
          for (const other of sites) {
            hashes.push((await resumeTraining(line, other, state!)).modelHash);
          }
        }
      }
      assert.equal(new Set(hashes).size, 1, hashes.join(' '));
    }));
}

test.run();
