// Every way a launch can end, as inputs and outputs of the launcher's
// state machine. Inputs are tokens such as `0:ready`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { FromHost } from '../../../src/jobs/launcher/channel.ts';
import type { JobDone, JobEvent, TrainDone } from '../../../src/jobs/job.ts';
import {
  LauncherMachine,
  type LauncherConfig,
} from '../../../src/jobs/launcher/launcher-machine.ts';
import type { LauncherInput, LauncherOutput } from '../../../src/jobs/launcher/launcher-machine.ts';
import type { RankEnd } from '../../../src/jobs/launcher/monitor-machine.ts';
import { formatMessage } from '../../../src/base/message.ts';

const config: LauncherConfig = {
  hosts: ['a', 'b', 'c'],
  port: 0,
  deadlineMs: 5000,
  silentTicksMax: 3,
  isCustomProgram: false,
  hasCheckpoints: false,
};

const done: JobDone = { command: 'predict', rows: 3, out: null };
const event = (found: JobEvent): FromHost => ({ kind: 'event', event: found });
const fault = (code: 'ERR_DATA' | 'ERR_PEER_LOST' | 'ERR_ABORTED', message: string): FromHost => ({
  kind: 'fault',
  fault: { code, message },
});

const messages: Readonly<Record<string, FromHost>> = {
  ready: { kind: 'ready' },
  alive: { kind: 'alive' },
  done: { kind: 'done', done },
  listening: event({ kind: 'listening', host: 'a', port: 4711 }),
  loading: event({ kind: 'load', bytesDone: 1, bytesTotal: 2 }),
  loaded: event({ kind: 'load', bytesDone: 2, bytesTotal: 2 }),
  clock: event({ kind: 'progress', clock: 12, values: {} }),
  facts: event({ kind: 'facts', text: 'f' }),
  warning: event({ kind: 'warning', text: 'w' }),
  log: event({ kind: 'log', thread: 0, line: 'l' }),
  data: fault('ERR_DATA', 'a:1:1: bad'),
  ending: { kind: 'ending' },
  saved: event({ kind: 'saved', out: 'm' }),
  finished: event({ kind: 'finished' }),
  early: {
    kind: 'done',
    done: { command: 'train', result: { stoppedEarly: 'SIGTERM' } as TrainDone },
  },
  lost: fault('ERR_PEER_LOST', 'rank 1 is gone'),
  aborted: fault('ERR_ABORTED', 'stopped'),
};

const ends: Readonly<Record<string, RankEnd>> = {
  exit: { code: 0, signal: null, outputTail: [] },
  exit1: { code: 1, signal: null, outputTail: ['one', 'two'] },
  sigkill: { code: null, signal: 'SIGKILL', outputTail: [] },
  sigint: { code: null, signal: 'SIGINT', outputTail: [] },
  cut: { code: 255, signal: null, outputTail: [], how: 'its connection ended' },
  nossh: {
    code: 255,
    signal: null,
    outputTail: [],
    fault: { code: 'ERR_CONFIG', message: 'b: it rejected the SSH key' },
  },
};

/** `1:ready` is a message of rank 1, `1:exit` its end; the others are the machine's own inputs. */
function input(word: string): LauncherInput {
  const [, digit, name = ''] = /^(\d):(\w+)$/.exec(word) ?? [];
  const rank = Number(digit);
  const [message, end] = [messages[name], ends[name]];
  if (message !== undefined) return { kind: 'message', rank, message };
  if (end !== undefined) return { kind: 'exit', rank, end };
  if (word === 'SIGUSR1') return { kind: 'warned', name: word };
  if (word.startsWith('SIG')) return { kind: 'signal', name: word as 'SIGINT' };
  return { kind: word as 'begin' };
}

function word(output: LauncherOutput): string {
  switch (output.kind) {
    case 'failure':
      return `failure ${output.exitCode} ${output.fault.code} ${formatMessage(output.fault.message)}`;
    case 'remark':
      return `remark ${output.fault.code}`;
    case 'exit':
      return `exit ${output.code}`;
    case 'show':
      return `show ${output.rank} ${output.event.kind}`;
    case 'sendJob':
      return `job ${output.rank} ${output.port}`;
    case 'sendStop':
      return `stop ${output.rank}${output.after === undefined ? '' : ` after ${output.after}`}`;
    case 'sendKeep':
      return `keep ${output.rank}`;
    case 'start':
    case 'kill':
      return `${output.kind} ${output.rank}`;
    case 'startGrace':
      return output.ms === undefined ? 'grace' : `grace ${output.ms}`;
    case 'warn':
      return `warn ${output.text.split(':')[0]}`;
    case 'startCauseGrace':
      return 'causeGrace';
    case 'sendPause':
    case 'endGrace':
    case 'result':
      return output.kind;
  }
}

function run(words: string, changes: Partial<LauncherConfig> = {}): string[] {
  const machine = new LauncherMachine({ ...config, ...changes });
  const inputs = words.split(' ').filter((one) => one !== '');
  return inputs.flatMap((one) => machine.step(input(one)).map(word));
}

const starts = ['start 0', 'start 1', 'start 2'];
const jobs = ['job 0 0', 'job 1 4711', 'job 2 4711'];
const running = [...starts, ...jobs];
/** All of them have started, met and got their jobs. */
const go = 'begin 0:ready 1:ready 2:ready 0:listening';
const gone = '0:exit 1:exit 2:exit';
const stops = ['stop 0', 'stop 1', 'stop 2', 'grace'];
const stopsAfter = (by: string) => [
  ...[0, 1, 2].map((rank) => `stop ${rank} after ${by}`),
  'grace',
];
const kills = ['kill 0', 'kill 1', 'kill 2', 'grace'];
const unsaved = '; the model was not saved';
const killer = 'it may have been the out-of-memory killer; perpetuum doctor shows free memory';
const report = 'please report this with the command line that led to it';

type Path = readonly [
  name: string,
  inputs: string,
  outputs: readonly string[],
  config?: Partial<LauncherConfig>,
];

const paths: readonly Path[] = [
  [
    'failures of other hosts are ignored once rank 0 can finish alone',
    `${go} 0:finished 1:sigkill 2:lost tick tick 0:alive tick 0:alive 2:exit1 0:done 0:exit`,
    [...running, 'result', 'grace', 'exit 0'],
  ],
  [
    'the run succeeds if a host is lost just before rank 0 can finish alone',
    `${go} 1:sigkill 0:finished 2:aborted 2:exit1 0:done 0:exit`,
    [...running, 'stop 0', 'stop 2', 'grace', 'endGrace', 'result', 'grace', 'exit 0'],
  ],
  [
    'rank 0 gets no extra time after the user stops the run',
    `${go} SIGINT 0:finished graceOver ${gone}`,
    [
      ...running,
      ...stops,
      ...kills,
      `failure 130 ERR_ABORTED stopped by SIGINT before its first progress report${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'the run fails if rank 0 is lost before saving the model',
    `${go} 0:finished 0:sigkill ${gone}`,
    [
      ...running,
      'stop 1',
      'stop 2',
      'grace',
      `failure 4 ERR_PEER_LOST rank 0 (a) is lost: its host process was killed by SIGKILL before its first progress report\n${killer}`,
      'exit 4',
    ],
  ],
  [
    'rank 0 gets its job first, and the others once it listens',
    'begin 1:ready 0:ready 0:listening 2:ready',
    [...starts, 'job 0 0', 'job 1 4711', 'job 2 4711'],
  ],
  ['uses the requested port', 'begin 0:ready', [...starts, 'job 0 9'], { port: 9 }],
  [
    'only rank 0 listens for the others',
    'begin 0:ready 1:ready 1:listening 2:ready',
    [...starts, 'job 0 0'],
  ],
  [
    'reports the result immediately, and exits after all hosts',
    `${go} 0:clock 2:done 2:exit 0:done 0:exit 1:done 1:exit`,
    [...running, 'show 0 progress', 'result', 'grace', 'exit 0'],
  ],
  [
    'a host failure after completion is ignored',
    `${go} 0:done 1:data 1:exit 2:sigkill 0:exit`,
    [...running, 'result', 'grace', 'exit 0'],
  ],
  [
    'a host that lingers after completion is killed after the grace period',
    `${go} 0:done 0:exit 1:done 1:exit graceOver 2:sigkill`,
    [...running, 'result', 'grace', 'kill 2', 'grace', 'exit 0'],
  ],
  [
    'hosts without a job are stopped on completion',
    'begin 0:ready 1:ready 0:done 0:exit 1:aborted 1:exit 2:exit',
    [...starts, 'job 0 0', 'result', 'stop 1', 'stop 2', 'grace', 'exit 0'],
  ],
  [
    'a single-host run completes',
    'begin 0:ready 0:done 0:exit',
    ['start 0', 'job 0 0', 'result', 'grace', 'exit 0'],
    { hosts: ['a'] },
  ],
  [
    'shows progress from rank 0, and warnings and output from all ranks',
    `${go} 0:facts 1:facts 0:loading 1:loading 1:clock 1:warning 2:log 0:log`,
    [...running, 'show 0 facts', 'show 0 load', 'show 1 warning', 'show 2 log', 'show 0 log'],
  ],
  [
    'an error stops all hosts and names its source',
    `${go} 1:data 1:exit 0:aborted 0:exit 2:exit`,
    [
      ...running,
      'stop 0',
      'stop 2',
      'grace',
      'failure 3 ERR_DATA a:1:1: bad\nreported by rank 1 (b)',
      'exit 3',
    ],
  ],
  [
    'a root cause within the grace period supersedes a peer loss',
    `${go} 0:lost 2:lost 1:data causeOver ${gone}`,
    [
      ...running,
      'causeGrace',
      'grace',
      'failure 3 ERR_DATA a:1:1: bad\nreported by rank 1 (b)',
      'exit 3',
    ],
  ],
  [
    'a dead host supersedes a peer loss',
    `${go} 0:lost 1:clock 1:sigkill 0:exit 2:exit`,
    [
      ...running,
      'causeGrace',
      'stop 2',
      'grace',
      'failure 4 ERR_PEER_LOST rank 1 (b) is lost: its host process was killed by SIGKILL ' +
        `while training, at clock 12\n${killer}`,
      'exit 4',
    ],
  ],
  [
    'an unexplained peer loss is reported after the grace period',
    `${go} 0:lost 0:exit causeOver 1:exit 2:exit`,
    [
      ...running,
      'causeGrace',
      'stop 1',
      'stop 2',
      'grace',
      'failure 4 ERR_PEER_LOST rank 1 is gone\nreported by rank 0 (a)',
      'exit 4',
    ],
  ],
  [
    'a peer loss is reported early if all hosts exit',
    `${go} 0:lost 1:lost 2:lost ${gone} causeOver`,
    [
      ...running,
      'causeGrace',
      'failure 4 ERR_PEER_LOST rank 1 is gone\nreported by rank 0 (a)',
      'exit 4',
    ],
  ],
  [
    'a pending peer loss takes precedence over a later signal',
    `${go} 0:lost SIGINT ${gone}`,
    [
      ...running,
      'causeGrace',
      'stop 1',
      'stop 2',
      'grace',
      'failure 4 ERR_PEER_LOST rank 1 is gone\nreported by rank 0 (a)',
      'exit 4',
    ],
  ],
  [
    'the first of two errors is reported',
    `${go} 2:sigkill 1:data ${gone}`,
    [
      ...running,
      'stop 0',
      'stop 1',
      'grace',
      'failure 4 ERR_PEER_LOST rank 2 (c) is lost: its host process was killed by SIGKILL ' +
        `before its first progress report\n${killer}`,
      'exit 4',
    ],
  ],
  [
    'a lost host without a clock is reported at the clock of the run',
    `${go} 0:clock 1:sigkill 0:exit 2:exit`,
    [
      ...running,
      'show 0 progress',
      'stop 0',
      'stop 2',
      'grace',
      'failure 4 ERR_PEER_LOST rank 1 (b) is lost: its host process was killed by SIGKILL ' +
        `while training, at clock 12\n${killer}`,
      'exit 4',
    ],
  ],
  [
    'a host that exits during loading is reported with its last output',
    `${go} 1:loading 1:exit1 0:exit 2:exit`,
    [
      ...running,
      'stop 0',
      'stop 2',
      'grace',
      'failure 4 ERR_PEER_LOST rank 1 (b) is lost: its host process exited with code 1 ' +
        `while loading; last output: one | two\n${report}`,
      'exit 4',
    ],
  ],
  [
    'an exit in a custom program is attributed to that program',
    `${go} 1:exit 0:exit 2:exit`,
    [
      ...running,
      'stop 0',
      'stop 2',
      'grace',
      'failure 1 ERR_PROGRAM rank 1 (b) is lost: its host process exited with code 0 before ' +
        'its first progress report\na custom algorithm must not call process.exit; return to end the run',
      'exit 1',
    ],
    { isCustomProgram: true },
  ],
  [
    'a broken connection fails the run',
    `${go} 2:clock 2:cut 0:exit 1:exit`,
    [
      ...running,
      'stop 0',
      'stop 1',
      'grace',
      'failure 4 ERR_PEER_LOST rank 2 (c) is lost: its connection ended while training, ' +
        'at clock 12\nis its network up?',
      'exit 4',
    ],
  ],
  [
    'a host cannot be reached: the others are stopped before they have a job',
    'begin 0:ready 1:nossh 2:exit 0:exit',
    [
      ...starts,
      'job 0 0',
      'stop 0',
      'stop 2',
      'grace',
      'failure 2 ERR_CONFIG b: it rejected the SSH key',
      'exit 2',
    ],
  ],
  [
    'Ctrl-C during training stops all hosts',
    `${go} 0:clock SIGINT 0:aborted 1:aborted 2:aborted ${gone}`,
    [
      ...running,
      'show 0 progress',
      ...stops,
      `failure 130 ERR_ABORTED stopped by SIGINT while training, at clock 12${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'no jobs are dispatched after SIGTERM during startup',
    `begin 0:ready SIGTERM 1:ready 0:listening ${gone}`,
    [
      ...starts,
      'job 0 0',
      ...stopsAfter('SIGTERM'),
      `failure 143 ERR_ABORTED stopped by SIGTERM before its first progress report${unsaved}`,
      'exit 143',
    ],
  ],
  [
    'Ctrl-C twice: all are killed',
    `${go} SIGINT 1:exit SIGINT 0:sigkill 2:sigkill`,
    [
      ...running,
      ...stops,
      'kill 0',
      'kill 2',
      'grace',
      `failure 130 ERR_ABORTED stopped by SIGINT before its first progress report${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'Ctrl-C escalates to a kill, and exits even if hosts survive it',
    `${go} SIGHUP graceOver graceOver`,
    [
      ...running,
      ...stopsAfter('SIGHUP'),
      ...kills,
      `failure 129 ERR_ABORTED stopped by SIGHUP before its first progress report${unsaved}`,
      'exit 129',
    ],
  ],
  [
    'a result in flight at Ctrl-C is kept',
    `${go} SIGINT 0:done ${gone}`,
    [...running, ...stops, 'result', 'grace', 'exit 0'],
  ],
  [
    'handles Ctrl-C that reaches a host before its handler is installed',
    'begin 1:sigint 0:exit 2:exit',
    [
      ...starts,
      'stop 0',
      'stop 2',
      'grace',
      `failure 130 ERR_ABORTED stopped by SIGINT while starting${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'a deadline takes precedence over a later error',
    `${go} 0:clock deadline 1:data ${gone}`,
    [
      ...running,
      'show 0 progress',
      ...stopsAfter('deadline'),
      'failure 124 ERR_DEADLINE --deadline 5 s passed while training, at clock ' +
        `12${unsaved}\nincrease --deadline, or decrease --max-iter`,
      'exit 124',
    ],
  ],
  [
    'SIGTERM yields a result if all hosts finish their pass',
    `${go} 0:clock SIGTERM 1:ending 0:ending 2:ending 0:clock 1:early 0:early 2:early ${gone}`,
    [
      ...running,
      'show 0 progress',
      ...stopsAfter('SIGTERM'),
      'endGrace',
      'warn stopped by SIGTERM',
      'show 0 progress',
      'result',
      'remark ERR_ABORTED',
      'grace',
      'exit 143',
    ],
  ],
  [
    'SIGTERM yields no result if any host aborts',
    `${go} 0:clock SIGTERM 1:ending 2:aborted 0:aborted 1:aborted ${gone}`,
    [
      ...running,
      'show 0 progress',
      ...stopsAfter('SIGTERM'),
      'endGrace',
      'warn stopped by SIGTERM',
      'stop 0',
      'stop 1',
      'grace',
      `failure 143 ERR_ABORTED stopped by SIGTERM while training, at clock 12${unsaved}`,
      'exit 143',
    ],
  ],
  [
    'SIGTERM twice: the second one does not wait for the pass',
    `${go} SIGTERM 0:ending SIGTERM 0:aborted 1:aborted 2:aborted ${gone}`,
    [
      ...running,
      ...stopsAfter('SIGTERM'),
      'endGrace',
      'warn stopped by SIGTERM',
      ...stops,
      `failure 143 ERR_ABORTED stopped by SIGTERM before its first progress report${unsaved}`,
      'exit 143',
    ],
  ],
  [
    'SIGTERM keeps the saved model if scoring takes too long',
    `${go} 0:clock SIGTERM 0:ending 0:saved graceOver ${gone}`,
    [
      ...running,
      'show 0 progress',
      ...stopsAfter('SIGTERM'),
      'endGrace',
      'warn stopped by SIGTERM',
      'grace 10000',
      ...stops,
      'failure 143 ERR_ABORTED stopped by SIGTERM while training, at clock 12; ' +
        'the model is saved in m, without its scores',
      'exit 143',
    ],
  ],
  [
    'SIGUSR1 makes all running hosts write a checkpoint',
    `${go} SIGUSR1 0:done SIGUSR1`,
    [...running, 'warn SIGUSR1', 'keep 0', 'keep 1', 'keep 2', 'result', 'grace'].concat(
      'warn SIGUSR1',
      'keep 1',
      'keep 2',
    ),
    { hasCheckpoints: true },
  ],
  [
    'a pass that overruns the deadline is aborted',
    `${go} deadline 0:ending graceOver ${gone}`,
    [
      ...running,
      ...stopsAfter('deadline'),
      'grace 30000',
      'warn the deadline has passed',
      ...stops,
      'failure 124 ERR_DEADLINE --deadline 5 s passed before its first progress ' +
        `report${unsaved}\nincrease --deadline, or decrease --max-iter`,
      'exit 124',
    ],
  ],
  [
    'exits silently if the output is closed',
    `${go} outputClosed ${gone}`,
    [...running, ...stops, 'exit 141'],
  ],
  [
    'shows warnings and output during shutdown, but no progress',
    `${go} outputClosed 0:clock 1:warning 0:log ${gone}`,
    [...running, ...stops, 'show 1 warning', 'show 0 log', 'exit 141'],
  ],
  [
    'an unresponsive host is killed, and the others are stopped',
    `${go} tick tick 0:alive 2:alive tick 0:exit 2:exit 1:sigkill`,
    [
      ...running,
      'kill 1',
      ...stops,
      'failure 4 ERR_PEER_LOST rank 1 (b) has not responded for 3 s, before its first ' +
        'progress report; it was killed\nis its machine up and reachable?',
      'exit 4',
    ],
  ],
  [
    'a heartbeat timeout of a finished host is ignored',
    `${go} 1:done tick 0:alive 2:alive tick 0:alive 2:alive tick tick`,
    running,
  ],
  [
    'inputs after exit are ignored',
    `${go} 0:done ${gone} SIGINT graceOver causeOver deadline 1:data tick outputClosed`,
    [...running, 'result', 'grace', 'exit 0'],
  ],
];

for (const [name, inputs, outputs, changes] of paths) {
  test(`launcher: ${name}`, () => assert.equal(run(inputs, changes), [...outputs]));
}

test('launcher: toString summarizes the state in one line', () => {
  const machine = new LauncherMachine(config);
  `${go} 1:lost`.split(' ').forEach((one) => machine.step(input(one)));
  assert.is(machine.toString(), 'failing code=? [working over working]');
});

// Counts the machine's outputs, independent of its own state.
test('launcher: exits exactly once, after all ranks end, for any input order', () => {
  const names = [...Object.keys(messages), ...Object.keys(ends)];
  const own = ['SIGINT', 'SIGTERM', 'deadline', 'outputClosed', 'graceOver', 'causeOver', 'tick'];
  const all = [...own, ...[0, 1, 2].flatMap((rank) => names.map((name) => `${rank}:${name}`))];
  let state = 7;
  const below = (n: number) => (state = (state * 48271) % 2147483647) % n;
  for (let round = 0; round < 5000; round++) {
    const order = Array.from({ length: 20 }, () => all[below(all.length)] ?? 'tick');
    const trace = ['begin', ...order, gone].join(' ');
    const words = run(trace);
    const exits = words.filter((output) => output.startsWith('exit'));
    assert.is(exits.length, 1, trace);
    assert.is(words.at(-1), exits[0], trace);
    for (const rank of [0, 1, 2]) {
      assert.ok(words.filter((output) => output.startsWith(`job ${rank}`)).length <= 1, trace);
    }
    const failures = words.filter((output) => output.startsWith('failure'));
    assert.ok(failures.length <= 1, trace);
    if (failures.length === 1) assert.is.not(exits[0], 'exit 0', trace);
    const codes = ['exit 0', 'exit 143'];
    assert.is(
      codes.includes(exits[0] ?? '') && failures.length === 0,
      words.includes('result') && failures.length === 0,
      trace,
    );
  }
});

test('launcher: a rank that does not exit is always killed', () => {
  const own = ['SIGINT', 'deadline', 'causeOver', 'tick'];
  const all = [...own, ...Object.keys(messages).map((name) => `1:${name}`), '0:ready', '2:sigkill'];
  let state = 11;
  const below = (n: number) => (state = (state * 48271) % 2147483647) % n;
  for (let round = 0; round < 2000; round++) {
    const order = Array.from({ length: 12 }, () => all[below(all.length)] ?? 'tick');
    // Neither rank 0 nor rank 1 ever ends.
    const trace = ['begin', ...order, 'causeOver', 'SIGINT', 'graceOver', 'graceOver'].join(' ');
    const words = run(trace);
    assert.ok(words.includes('kill 0') && words.includes('kill 1'), trace);
    assert.ok(words.at(-1)?.startsWith('exit'), trace);
  }
});

test.run();
