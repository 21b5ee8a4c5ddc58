// perpetuum simulate: its own options, then `--`, then the training command for the simulated hosts. perpetuum replay
// repeats a recorded run in the same way.
import { limits } from '../../../base/limits.ts';
import { integer, number } from '../../../models/core/options.ts';
import { parseNetworkFaults, parsePushMs } from '../../../engine/simulator/options.ts';
import {
  createPolicy,
  type Consistency,
  type Policy,
} from '../../../engine/parameter-server/freshness.ts';
import { defineCommand, createJobRequest, requireOneArgument } from './command.ts';
import { flag, text, pickExplicit } from './option.ts';
import type { TrainingRequest } from './request.ts';
import { defineWrapperCommand } from './wrapper-command.ts';
import { deadline, json } from './train-options.ts';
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
  const rule = `--only must be of ${names.join(', ')}, each with or without :STALENESS`;
  throw usageError(`${rule}, got "${word}"`, 'for example --only bsp,essp:4');
}

function parsePolicies(list: string): readonly Policy[] {
  const policies = list.split(',').map((word) => parsePolicy(word.trim()));
  const same = (a: Policy) => (b: Policy) =>
    a.consistency === b.consistency && a.staleness === b.staleness;
  return policies.filter((policy, i) => policies.findIndex(same(policy)) === i);
}

const networkOptions = {
  straggler: text('HOW', '3x: the last host is 3 times slower; or transient, frozen (below)'),
  latency: text('TIME', 'one way, between any two hosts', { defaultText: '0ms' }),
  jitter: text('TIME', 'added to it: anything from 0 to this', { defaultText: '0ms' }),
  bandwidth: text('RATE', 'what a host can send or receive', { defaultText: 'no limit' }),
  loss: text('SHARE', 'segments that TCP has to send again', { defaultText: '0%' }),
};

/** @throws ERR_CONFIG for options that only real runs have */
function checkSimulated({ job: { out }, watch }: TrainingRequest): void {
  if (out !== undefined) {
    throw usageError(`perpetuum simulate saves no model, got --out ${out}`, 'leave --out out');
  }
  const { log, dashboard } = watch ?? {};
  const watched = dashboard === undefined ? log && '--log' : '--dashboard';
  if (watched !== undefined) {
    const rule = `${watched} is for real runs, not for perpetuum simulate`;
    throw usageError(rule, `leave ${watched} out`);
  }
}

export const simulate = defineWrapperCommand({
  name: 'simulate',
  summary: 'predicts the time on 1 to 64 hosts; compares policies',
  usage: ['simulate [options] -- train MODEL …'],
  about: [
    'Predicts whether more hosts will help: times the real training on 1, 2 and 8 simulated hosts, ' +
      'for about 30 s each at most, and extrapolates to 64. The network is the loopback of this ' +
      `machine, unless --bandwidth and --latency describe a slower one. ${policyOptions.map((name) => `--${name}`).join(', ')} ` +
      'leave the prediction out.',
    'It also trains once for each policy, bsp first, in one process and one thread: the real program on the ' +
      'real data, but the time of pushes and of the network is virtual. Every policy has the same ' +
      'partitions, the same order of rows, and stragglers at the same times.',
    'Columns: when the global model (the rows of all hosts, not the older copy of a worker) was as ' +
      'good as 1.001 times the last one of bsp; when training ended, and with which objective; clocks ' +
      'that reads lagged on average; the share of time that workers waited. The same seeds give the ' +
      'same trace.',
    'A program with a schedule (mf, lasso, logistic, mlr by default) is simulated once: policies do ' +
      'not change it, and neither do stragglers or losses but for its time.',
  ],
  notes: [
    'HOW may be transient:4clocks:50%: the workers of one host at a time, drawn at random, pause ' +
      'for about 4 clocks, so that some host is paused half of the time. With frozen ' +
      'instead of transient, the whole host pauses: it receives and answers nothing.',
    'TIME is a number with us, ms or s, RATE one with kbit, mbit, gbit, kB, MB or GB, SHARE one with %.',
  ],
  examples: [
    'simulate --predict --bandwidth 1gbit --latency 200us -- train logistic a9a.gz',
    'simulate --hosts 16 --straggler 3x --latency 1ms -- train mlr a9a.gz --solver sgd',
    'simulate --straggler transient:4clocks:50% --only essp:4 -- train mlr a9a.gz --solver sgd --passes 4',
  ],
  options: {
    hosts: integer('simulated hosts', { default: 4, min: 2, max: limits.workersMax }),
    threads: integer('worker threads of each', { default: 1, min: 1, max: limits.workersMax }),
    predict: flag('only predict the times; do not compare policies'),
    ...networkOptions,
    push: text('TIME', 'virtual time of the push of one partition', { defaultText: '5ms' }),
    simSeed: integer('seed of delays, losses and stragglers', {
      default: 1,
      min: 0,
      max: 2 ** 32 - 1,
    }),
    only: text('LIST', 'policies, such as essp:4,ssp:1,auto,async; and bsp, to compare with', {
      defaultText: 'bsp, ssp of 1, 2, 4 and 8, essp of 1 and 4, auto',
    }),
    objective: number('objective of the global model that is to be reached', {
      above: 0,
      defaultText: "1.001 × that of bsp's model",
    }),
    deadline,
    json: flag('one line of JSON for each policy, and one for all'),
  },
  verb: 'simulates',
  example,
  read({ options, given }, train) {
    checkSimulated(train);
    const { hosts, push = '5ms', simSeed: seed, only = defaultPolicies, objective } = options;
    const [outer, inner] = [given['threads'], train.threads];
    if (outer !== undefined && inner !== undefined && outer !== inner) {
      const rule = `--threads must be given once, got ${options.threads} and ${inner}`;
      throw usageError(rule, 'leave out the one behind --');
    }
    const threads = inner ?? options.threads;
    const network = pickExplicit(networkOptions, given);
    parseNetworkFaults(network, hosts);
    parsePushMs(push);
    const policyOption = policyOptions.find((name) => given[name] !== undefined);
    if (options.predict && policyOption !== undefined) {
      const rule = `--${policyOption} is for the comparison of policies, which --predict leaves out`;
      throw usageError(rule, 'give one of the two');
    }
    const policies = options.predict ? [] : parsePolicies(only);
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
      predicts: policyOption === undefined,
    });
    return { ...request, deadlineMs, view: train.view, threads };
  },
});

export const replay = defineCommand({
  name: 'replay',
  summary: 'repeats a recorded run, bit for bit',
  usage: ['replay DIR [options]'],
  about: [
    'DIR is what perpetuum train --record DIR wrote: a folder host-R for each host, all of them here. ' +
      'The run is repeated in one process and one thread, each thread and each packet in its recorded ' +
      'turn; the exit code is 1 when it ends with another model, or where it diverged first. Needs the ' +
      'same version, the same data, and kernels of the same kind.',
  ],
  examples: ['launch --local 2 -- train mlr a9a.gz --solver sgd --record run1', 'replay run1'],
  options: { deadline, json },
  read(parsed) {
    const next = 'DIR is the folder that perpetuum train --record wrote';
    const directory = requireOneArgument(parsed, 'DIR', next);
    return { ...createJobRequest(parsed.given, { command: 'replay', directory }), threads: 1 };
  },
});
