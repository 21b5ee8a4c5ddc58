// perpetuum simulate: its own options, then `--`, then the training command for the simulated hosts. perpetuum replay
// repeats a recorded run in the same way.
import { limits } from '../../../base/limits.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { integer, number, text } from '../../../models/core/options/options.ts';
import { parseNetworkFaults, parsePushMs } from '../../../engine/simulator/options.ts';
import {
  createPolicy,
  type Consistency,
  type Policy,
} from '../../../engine/parameter-server/freshness.ts';
import { defineCommand, createJobRequest, requireOneArgument } from './command.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { pickExplicit } from './option.ts';
import type { TrainingRequest } from './request.ts';
import { defineWrapperCommand } from './wrapper-command.ts';
import { deadline, json, programs } from './train-options.ts';
import { usageError } from './values.ts';

const example = 'for example perpetuum simulate --hosts 4 -- train mlr data.csv --solver sgd';
const defaultPolicies = 'bsp,ssp:1,ssp:2,ssp:4,ssp:8,essp:1,essp:4,auto';
const names: readonly Consistency[] = ['bsp', 'ssp', 'essp', 'async', 'auto'];

/** Options that ask for the comparison of policies alone. */
const policyOptions = ['only', 'straggler', 'push', 'objective', 'loss'] as const;

/** Parses `essp:4`, or only a name. */
function parsePolicy(word: string): Policy {
  const [name = '', staleness, ...rest] = word.split(':');
  const consistency = names.find((known) => known === name);
  const count = staleness === undefined ? undefined : Number(staleness);
  const isValid = rest.length === 0 && staleness !== '' && /^\d*$/.test(staleness ?? '');
  if (consistency !== undefined && isValid) return createPolicy(consistency, count);
  const rule = `--only must list policies from ${names.join(', ')}, each with an optional :STALENESS`;
  throw usageError(`${rule}, got "${word}"`, 'for example --only bsp,essp:4');
}

function parsePolicies(list: string): readonly Policy[] {
  const policies = list.split(',').map((word) => parsePolicy(word.trim()));
  const same = (a: Policy) => (b: Policy) =>
    a.consistency === b.consistency && a.staleness === b.staleness;
  return policies.filter((policy, i) => policies.findIndex(same(policy)) === i);
}

const networkOptions = {
  straggler: text('3x: the last host is 3 times slower; or transient, frozen (below)', {
    placeholder: 'HOW',
  }),
  latency: text('one-way latency between hosts', { placeholder: 'TIME', defaultText: '0ms' }),
  jitter: text('maximum random delay added to the latency', {
    placeholder: 'TIME',
    defaultText: '0ms',
  }),
  bandwidth: text('send and receive bandwidth of each host', {
    placeholder: 'RATE',
    defaultText: 'no limit',
  }),
  loss: text('fraction of TCP segments that are retransmitted', {
    placeholder: 'SHARE',
    defaultText: '0%',
  }),
};

/** @throws ERR_CONFIG for options that only real runs have */
function checkSimulated({ job: { out }, watch }: TrainingRequest): void {
  if (out !== undefined) {
    throw usageError(`perpetuum simulate saves no model, got --out ${out}`, 'remove --out');
  }
  const { log, dashboard } = watch ?? {};
  const watched = dashboard === undefined ? log && '--log' : '--dashboard';
  if (watched !== undefined) {
    const rule = `${watched} is for real runs, not for perpetuum simulate`;
    throw usageError(rule, `leave ${watched} out`);
  }
}

/** @throws ERR_CONFIG for what `--check` would ignore */
function checkProgramLine(
  given: Readonly<Record<string, unknown>>,
  { job }: TrainingRequest,
): void {
  if (!isProgramPath(job.model)) {
    const rule = `--check is for a custom algorithm, got the built-in model ${job.model}`;
    throw usageError(
      rule,
      'for example perpetuum simulate --check -- train ./program.mjs data.csv',
    );
  }
  const unused = [
    ...['predict', 'only', 'objective'].filter((name) => given[name] !== undefined),
    ...(['checkpoint', 'record', 'search'] as const).filter((name) => job[name] !== undefined),
  ];
  if (unused.length > 0)
    throw usageError(`--${unused[0]} has no effect with simulate --check`, `remove --${unused[0]}`);
}

export const simulate = defineWrapperCommand({
  name: 'simulate',
  summary: 'predicts scaling; compares policies; checks a program',
  usage: ['simulate [options] -- train MODEL …', 'simulate --check [options] -- train PROGRAM …'],
  about: [
    'Predicts whether more hosts will help: times the real training on 1, 2 and 8 simulated ' +
      'hosts, and extrapolates to 64. A long training is cut short after 30 s on one host, or ' +
      'after 150 s if it runs until it converges. The network is this ' +
      "machine's loopback, unless --bandwidth and --latency describe a slower one. " +
      `${policyOptions.map((name) => `--${name}`).join(', ')} skip the prediction.`,
    'It also trains once per consistency policy, starting with bsp, in a single thread. The ' +
      'algorithm and the data are real; push and network times are virtual. All policies get ' +
      'the same partitions, row order and straggler timing.',
    "Columns: time until the global model (not a worker's stale copy) reached 1.001 times " +
      'the final bsp objective; total time and final objective; mean staleness of reads, in ' +
      'clocks; fraction of time that workers waited. The same seeds give the same trace.',
    'A scheduled algorithm (mf, lasso, logistic, mlr by default) is simulated once: ' +
      'policies do not affect it, and stragglers and packet loss only affect its time.',
    '--check tests a custom algorithm instead. It trains on one thread, on several, on the ' +
      'simulated hosts, and with a kill and a resume, all under bsp. It names the first table ' +
      'row that differs, and two workers that write the same row, and then exits with code 1. ' +
      'For a program with a schedule, it plots the objective over the updates for the random, ' +
      'cyclic and dynamic schedules.',
  ],
  notes: [
    'HOW can be transient:4clocks:50%: the workers of one random host at a time pause for ' +
      'about 4 clocks, so that some host is paused half of the time. With frozen instead of ' +
      'transient, the whole host pauses and stops responding.',
    'Units: us, ms or s for TIME; kbit, mbit, gbit, kB, MB or GB for RATE; % for SHARE.',
  ],
  examples: [
    'simulate --predict --bandwidth 1gbit --latency 200us -- train logistic a9a.gz',
    'simulate --hosts 16 --straggler 3x --latency 1ms -- train mlr a9a.gz --solver sgd',
    'simulate --straggler transient:4clocks:50% --only essp:4 -- train mlr a9a.gz --solver sgd --max-iter 4',
    'simulate --check --hosts 3 -- train ./program.mjs a9a.gz --max-iter 4',
  ],
  options: {
    hosts: integer('simulated hosts', { default: 4, min: 2, max: limits.workersMax }),
    threads: integer('worker threads per host', { default: 1, min: 1, max: limits.workersMax }),
    predict: switchFlag('only predict the times; do not compare policies'),
    check: switchFlag('only check a custom algorithm: threads, hosts, resuming, schedules'),
    ...networkOptions,
    push: text("virtual duration of one partition's push", {
      placeholder: 'TIME',
      defaultText: '5ms',
    }),
    simSeed: integer('seed for delays, packet loss and stragglers', {
      default: 1,
      min: 0,
      max: 2 ** 32 - 1,
    }),
    only: text('policies to compare with bsp, such as essp:4,ssp:1,auto,async', {
      placeholder: 'LIST',
      defaultText: 'bsp, ssp of 1, 2, 4 and 8, essp of 1 and 4, auto',
    }),
    objective: number('target objective of the global model', {
      above: 0,
      defaultText: '1.001 × the final bsp objective',
    }),
    deadline,
    json: switchFlag('one JSON line per policy or check, then a summary line'),
  },
  wraps: ['train'],
  verb: 'simulates',
  example,
  read({ options, given }, train) {
    checkSimulated(train);
    const { hosts, push = '5ms', simSeed: seed, only = defaultPolicies, objective } = options;
    const [outer, inner] = [given['threads'], train.threads];
    if (outer !== undefined && inner !== undefined && outer !== inner) {
      const rule = `--threads must be given once, got ${options.threads} and ${inner}`;
      throw usageError(rule, 'remove the one after --');
    }
    const threads = inner ?? options.threads;
    const network = pickExplicit(networkOptions, given);
    parseNetworkFaults(network, hosts);
    parsePushMs(push);
    const policyOption = policyOptions.find((name) => given[name] !== undefined);
    if (options.predict && policyOption !== undefined) {
      const rule = `--${policyOption} applies to the policy comparison, which --predict skips`;
      throw usageError(rule, 'use only one of them');
    }
    if (options.check) checkProgramLine(given, train);
    const policies = options.predict || options.check ? [] : parsePolicies(only);
    const { deadlineMs = train.deadlineMs, ...request } = createJobRequest(given, {
      command: 'simulate',
      train: train.job,
      hosts,
      threads,
      network,
      push,
      seed,
      policies,
      objective,
      predicts: policyOption === undefined && !options.check,
      ...(options.check && { checks: true }),
    });
    return { ...request, deadlineMs, view: train.view, threads };
  },
});

export const replay = defineCommand({
  name: 'replay',
  summary: 'replays a recorded run bit-identically',
  usage: ['replay DIR [options]'],
  about: [
    'DIR is a recording from perpetuum train --record DIR, with the host-R folders of all ' +
      'hosts. The run is replayed in a single thread, with threads and packets in their ' +
      'recorded order. Exits with code 1, and reports the first divergence, if the model ' +
      'differs. Requires the same version, data and kernel variant.',
  ],
  examples: ['launch --local 2 -- train mlr a9a.gz --solver sgd --record run1', 'replay run1'],
  options: { program: programs, deadline, json },
  read(parsed) {
    const next = 'DIR is a recording written by perpetuum train --record';
    const directory = requireOneArgument(parsed, 'DIR', next);
    const job = { command: 'replay', directory, programs: parsed.options.program } as const;
    return { ...createJobRequest(parsed.given, job), threads: 1 };
  },
});
