// medlda on several in-process hosts: documents stay local, word blocks and class sums rotate, and
// the result is bit-identical to one host's.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { splitRange } from '../../../src/base/ranges.ts';
import { hostPartitionRange } from '../../../src/base/world.ts';
import { formatPredictions } from '../../../src/jobs/predict/predictions.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { replicateTensors } from '../../../src/models/core/save/exchange.ts';
import { medlda } from '../../../src/models/topics/medlda/model.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { lastEvent, perpetuum, withFolder } from '../../helpers/command.ts';
import { withCluster, withNewCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { formatLibsvm } from '../../helpers/lda.ts';
import { placeClasses, plantClasses } from '../../helpers/medlda.ts';
import {
  hashTensors,
  createTrainRequest,
  createTestSession,
  readTensor,
  trainOn,
} from '../../helpers/models.ts';
import { startProxy } from '../../helpers/proxy.ts';
import { a9aJob, simulate } from '../../helpers/simulate.ts';
import { longTest, some } from '../../helpers/long.ts';

type Known = ReturnType<typeof plantClasses>;
type Fit = {
  readonly options: ModelOptions;
  readonly partitions: number;
  readonly maxIter: number;
  readonly onProgress?: () => void;
};
const classes = 3;
const known = plantClasses(createTestPrng(31), { classes, documents: 150, length: 12 });
const holdout = plantClasses(createTestPrng(32), { classes, documents: 60, length: 12 });

/** Those of `all` that the parts of a host have. */
function placeShare({ arena, world }: Host, all: Known, partitions: number) {
  const own = hostPartitionRange(world, partitions, world.rank);
  const { length } = all.documents;
  const first = splitRange(length, partitions, own.first).first;
  const last = own.last > own.first ? splitRange(length, partitions, own.last - 1).last : first;
  const sliceShare = <T>(values: readonly T[]) => values.slice(first, last);
  const mine = { ...all, documents: sliceShare(all.documents), targets: sliceShare(all.targets) };
  const tokens = all.documents.flat().length;
  return { ...placeClasses(arena, mine, classes), first, documents: length, tokens };
}

async function fit(host: Host, { options, partitions, maxIter, onProgress }: Fit) {
  const { world } = host;
  const onEvent = ({ kind }: { kind: string }) => void (kind === 'progress' && onProgress?.());
  const session = { ...createTestSession(host), world, onEvent };
  const test = placeShare(host, holdout, partitions);
  const ask = { partitions, maxIter, test, audit: false };
  const data = placeShare(host, known, partitions);
  const outcome = await medlda.train(session, createTrainRequest('medlda', data, options, ask));
  const { objective, metrics, trained, topics } = outcome;
  const everywhere = [
    'word_starts',
    'word_topics',
    'word_counts',
    'topic_totals',
    'mean_starts',
    'mean_topics',
    'mean_counts',
    'mean_totals',
    'class_weights',
  ];
  const tensors = everywhere.map((name) => [...readTensor(host, outcome, name)]);
  const here = test.blocks.reduce((sum, { documents }) => sum + documents, 0);
  const predictions = await medlda.predict(session, trained, test, { probabilities: false });
  const form = { as: 'lines', probabilities: false, raw: false } as const;
  const hash = hashTensors(host, {
    ...outcome,
    trained: await replicateTensors(session, trained, () => true),
  });
  return {
    hash,
    topics,
    lines: [...formatPredictions(predictions, form)].slice(0, here),
    same: { objective, metrics, facts: trained.facts, tensors },
  };
}

test('medlda: results are bit-identical on one host and on several', async () => {
  const ways = [
    [
      8,
      6,
      [
        [1, 1],
        [1, 2, 1],
      ],
    ],
    // More workers than parts: a host has no documents; and more threads than classes.
    [2, 9, [[4, 1]]],
  ] as const;
  for (const [partitions, topics, casts] of some(ways, 1)) {
    const job = { partitions, maxIter: 4, options: { 'n-components': topics, samples: 2 } };
    const [alone] = await withCluster([2], (hosts) => Promise.all(hosts.map((h) => fit(h, job))));
    for (const threads of some<readonly number[]>(casts, 1)) {
      const label = `hosts of ${threads.join(', ')} threads`;
      await withCluster(threads, async (hosts) => {
        const fitted = await Promise.all(hosts.map((host) => fit(host, job)));
        for (const { same } of fitted) assert.equal(same, alone!.same, label);
        assert.is(fitted[0]!.hash, alone!.hash, label);
        assert.equal(fitted[0]!.topics, alone!.topics, label);
        assert.equal(
          fitted.flatMap(({ lines }) => lines),
          alone!.lines,
          label,
        );
      });
    }
  }
});

test('medlda: losing a host fails all hosts with the usual error', async () => {
  const open = { proxy: undefined as Awaited<ReturnType<typeof startProxy>> | undefined };
  const through = async (port: number) => {
    open.proxy = await startProxy(port);
    return open.proxy.port;
  };
  const onProgress = () => open.proxy?.block(true);
  const job = { partitions: 8, maxIter: 100_000, options: { 'n-components': 6 }, onProgress };
  const failures = await withNewCluster(
    [1, 1],
    (hosts) => Promise.all(hosts.map((host) => fit(host, job).catch((error: unknown) => error))),
    through,
  );
  open.proxy?.close();
  for (const failure of failures) {
    assert.instance(failure, SystemError, String(failure));
    assert.is((failure as SystemError).code, 'ERR_PEER_LOST', String(failure));
  }
});

longTest('medlda: simulated and replayed runs are bit-identical to a single host', async () => {
  await withFolder(async (folder) => {
    const data = join(folder, 'train.svm');
    const records = join(folder, 'records');
    writeFileSync(data, formatLibsvm(known.documents, known.targets));
    const options = { 'n-components': 6, samples: 2 };
    const job = { data, options, maxIter: 4, partitions: undefined, audit: false };
    const real = await trainOn('medlda', job);
    const train = { ...a9aJob({ ...job, model: 'medlda', data: [data] }), partitions: undefined };
    const network = { latency: '1ms', jitter: '2ms', loss: '1%', straggler: '3x' };
    const { policies } = await simulate({ hosts: 3, network, train });
    assert.equal(
      policies.map(({ modelHash, objective }) => ({ modelHash, objective })),
      [{ modelHash: real.modelHash, objective: real.objective }],
      'a program with a schedule is simulated once',
    );
    const line = [
      'train',
      'medlda',
      data,
      '--n-components',
      '6',
      '--samples',
      '2',
      '--max-iter',
      '4',
    ];
    const more = ['--threads', '1', '--json', '--record', records];
    const launched = await perpetuum(['launch', '--local', '2', '--', ...line, ...more]);
    assert.is(launched.code, 0, launched.err);
    assert.is(lastEvent(launched)['modelHash'], real.modelHash);
    const again = await perpetuum(['replay', records]);
    assert.is(again.code, 0, again.err);
  });
});

test.run();
