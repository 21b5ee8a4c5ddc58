// Replicated tables on drawn hosts, tables, policies and faults.
import { test } from 'uvu';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import {
  checkReplicas,
  createPlan,
  drawReplicaPlan,
  takeSnapshot,
} from '../../helpers/replica-fuzz.ts';

test('replicated tables: reads are within their bounds, and hosts end with equal sums, under faults', () => {
  fuzz({ seeds: 20 }, (seed) => void checkReplicas(drawReplicaPlan(seed)));
});

test('replicated tables: a checkpoint resumes on any number of hosts, under faults', () => {
  fuzz({ seeds: 3 }, (seed) => {
    const plan = { ...drawReplicaPlan(seed), endAt: undefined };
    const before = createPlan([[2], [1, 2], [1, 1, 1]][seed % 3]!);
    const { threads, pushMs, faults } = before;
    const resume = takeSnapshot(checkReplicas({ ...plan, threads, pushMs, faults }).hosts);
    // The last of these has nothing left to do.
    for (const passes of [plan.passes + 2, plan.passes]) checkReplicas({ ...plan, passes, resume });
    checkReplicas({ ...plan, threads: [3], faults: noFaults, passes: plan.passes + 1, resume });
  });
});

test.run();
