// Every way a run can end, as inputs and outputs of the monitor's state machine.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { advice } from '../../../src/base/platform-advice.ts';
import { threadsRemedy } from '../../../src/base/system-limits.ts';
import type { FromHost } from '../../../src/jobs/launcher/channel.ts';
import { MonitorMachine } from '../../../src/jobs/launcher/monitor-machine.ts';
import type {
  MonitorConfig,
  MonitorInput,
  MonitorOutput,
} from '../../../src/jobs/launcher/monitor-machine.ts';
import type { EarlyEnd } from '../../../src/base/signals.ts';
import { formatMessage } from '../../../src/base/message.ts';
import type { JobDone, JobEvent, TrainDone } from '../../../src/jobs/job.ts';

const config: MonitorConfig = {
  deadlineMs: 5000,
  silentTicksMax: 3,
  activity: 'training',
  isCustomProgram: false,
  hasCheckpoints: false,
};

const hostMessage = (message: FromHost): MonitorInput => ({ kind: 'message', message });
const hostEvent = (event: JobEvent) => hostMessage({ kind: 'event', event });
const signal = (name: 'SIGINT' | 'SIGTERM' | 'SIGHUP'): MonitorInput => ({ kind: 'signal', name });
const gone = (code: number | null, by: string | null = null, ...outputTail: string[]) =>
  ({ kind: 'hostExit', code, signal: by, outputTail }) as MonitorInput;

const notStarted: MonitorInput = {
  kind: 'hostExit',
  code: null,
  signal: null,
  outputTail: [],
  fault: { code: 'ERR_LIMIT', message: 'the host process could not be started' },
};

const ready = hostMessage({ kind: 'ready' });
const alive = hostMessage({ kind: 'alive' });
const loading = hostEvent({ kind: 'load', bytesDone: 5e5, bytesTotal: 2e6 });
const loaded = hostEvent({ kind: 'load', bytesDone: 2e6, bytesTotal: 2e6 });
const progress = hostEvent({
  kind: 'progress',
  clock: 12,
  values: { pass: 3, passes: 10, objective: 0.5 },
});
const predicted: JobDone = { command: 'predict', rows: 3, out: null };
const done = hostMessage({ kind: 'done', done: predicted });
const ending = hostMessage({ kind: 'ending' });
const doneEarly = (stoppedEarly: EarlyEnd) =>
  hostMessage({ kind: 'done', done: { command: 'train', result: { stoppedEarly } as TrainDone } });
const saved = hostEvent({ kind: 'saved', out: 'm' });
const dataFault = hostMessage({
  kind: 'fault',
  fault: { code: 'ERR_DATA', message: 'a:1:1: bad' },
});
const aborted = hostMessage({ kind: 'fault', fault: { code: 'ERR_ABORTED', message: 'stopped' } });
const deadline: MonitorInput = { kind: 'deadline' };
const graceOver: MonitorInput = { kind: 'graceOver' };
const outputClosed: MonitorInput = { kind: 'outputClosed' };
const tick: MonitorInput = { kind: 'tick' };

/** One word an output; failures with code and message, exits with the code. */
function word(output: MonitorOutput): string {
  switch (output.kind) {
    case 'failure':
      return `failure ${output.exitCode} ${output.fault.code} ${formatMessage(output.fault.message)}`;
    case 'remark':
      return `remark ${output.fault.code} ${formatMessage(output.fault.message)}`;
    case 'exit':
      return `exit ${output.code}`;
    case 'show':
      return `show ${output.event.kind}`;
    case 'sendStop':
      return output.after === undefined ? output.kind : `${output.kind} after ${output.after}`;
    case 'startGrace':
      return output.ms === undefined ? output.kind : `${output.kind} ${output.ms}`;
    case 'warn':
      return `warn ${output.text}`;
    case 'sendJob':
    case 'sendKeep':
    case 'kill':
    case 'endGrace':
    case 'result':
      return output.kind;
  }
}

function run(inputs: readonly MonitorInput[], changes: Partial<MonitorConfig> = {}): string[] {
  const machine = new MonitorMachine({ ...config, ...changes });
  return inputs.flatMap((input) => machine.step(input).map(word));
}

const stopping = ['sendStop', 'startGrace'];
const stoppingAfter = (by: EarlyEnd) => [`sendStop after ${by}`, 'startGrace'];
const endsAfter = (what: string) =>
  `warn ${what}: stopping after this pass and keeping the model; a second signal stops immediately`;
const at12 = 'while training, at iteration 3/10, objective 0.5';
const unsaved = '; the model was not saved';
const unscored = '; the model is saved in m, without its scores';
const ended = '; the result is from the end of the last pass';
const report = 'please report this with the command line that led to it';

type Path = readonly [
  name: string,
  inputs: readonly MonitorInput[],
  outputs: readonly string[],
  config?: Partial<MonitorConfig>,
];

const paths: readonly Path[] = [
  [
    'prints the result immediately, and exits after the host does',
    [ready, progress, done, gone(0)],
    ['sendJob', 'show progress', 'result', 'startGrace', 'exit 0'],
  ],
  [
    'succeeds if the host fails after delivering its result',
    [ready, done, gone(1)],
    ['sendJob', 'result', 'startGrace', 'exit 0'],
  ],
  [
    'kills a finished host that outlives the grace period',
    [ready, done, graceOver, gone(null, 'SIGKILL')],
    ['sendJob', 'result', 'startGrace', 'kill', 'startGrace', 'exit 0'],
  ],
  [
    'maps a fault to its exit code',
    [ready, dataFault, gone(1)],
    ['sendJob', 'startGrace', 'failure 3 ERR_DATA a:1:1: bad', 'exit 3'],
  ],
  [
    'Ctrl-C during training exits with 130',
    [ready, progress, signal('SIGINT'), aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stopping,
      'startGrace',
      `failure 130 ERR_ABORTED stopped by SIGINT ${at12}${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'SIGTERM during loading exits with 143',
    [ready, loading, signal('SIGTERM'), gone(1)],
    [
      'sendJob',
      'show load',
      ...stoppingAfter('SIGTERM'),
      `failure 143 ERR_ABORTED stopped by SIGTERM while loading, 500.0 kB of 2.0 MB read${unsaved}`,
      'exit 143',
    ],
  ],
  [
    'sends no job after a SIGHUP during startup',
    [signal('SIGHUP'), ready, gone(0)],
    [
      ...stoppingAfter('SIGHUP'),
      `failure 129 ERR_ABORTED stopped by SIGHUP while starting${unsaved}`,
      'exit 129',
    ],
  ],
  [
    'a second Ctrl-C kills the host immediately',
    [ready, loaded, signal('SIGINT'), signal('SIGINT'), gone(null, 'SIGKILL')],
    [
      'sendJob',
      'show load',
      ...stopping,
      'kill',
      'startGrace',
      `failure 130 ERR_ABORTED stopped by SIGINT while training, before its first progress report${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'kills a host that ignores Ctrl-C after the grace period',
    [ready, signal('SIGINT'), graceOver, gone(null, 'SIGKILL')],
    [
      'sendJob',
      ...stopping,
      'kill',
      'startGrace',
      `failure 130 ERR_ABORTED stopped by SIGINT while loading${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'exits even if the host survives SIGKILL',
    [ready, signal('SIGINT'), graceOver, graceOver],
    [
      'sendJob',
      ...stopping,
      'kill',
      'startGrace',
      `failure 130 ERR_ABORTED stopped by SIGINT while loading${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'accepts a result that was in flight at Ctrl-C',
    [ready, signal('SIGINT'), done, gone(0)],
    ['sendJob', ...stopping, 'result', 'startGrace', 'exit 0'],
  ],
  [
    'Ctrl-C takes precedence over a later fault',
    [ready, signal('SIGINT'), dataFault, gone(1)],
    [
      'sendJob',
      ...stopping,
      'startGrace',
      `failure 130 ERR_ABORTED stopped by SIGINT while loading${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'exits with 130 if Ctrl-C kills the host during startup',
    [gone(null, 'SIGINT')],
    [`failure 130 ERR_ABORTED stopped by SIGINT while starting${unsaved}`, 'exit 130'],
  ],
  [
    'a deadline error reports the training progress',
    [ready, progress, deadline, aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('deadline'),
      'startGrace',
      `failure 124 ERR_DEADLINE --deadline 5 s passed ${at12}${unsaved}\nincrease ` +
        '--deadline, or decrease --max-iter',
      'exit 124',
    ],
  ],
  [
    'a deadline error during evaluation does not mention saving',
    [ready, loaded, deadline, gone(1)],
    [
      'sendJob',
      'show load',
      ...stoppingAfter('deadline'),
      'failure 124 ERR_DEADLINE --deadline 5 s passed while evaluating, before its first ' +
        'progress report\nincrease --deadline or --threads',
      'exit 124',
    ],
    { activity: 'evaluating' },
  ],
  [
    'Ctrl-C takes precedence over a later deadline',
    [ready, signal('SIGINT'), deadline, gone(1)],
    [
      'sendJob',
      ...stopping,
      `failure 130 ERR_ABORTED stopped by SIGINT while loading${unsaved}`,
      'exit 130',
    ],
  ],
  [
    'SIGTERM lets the pass finish, and keeps its result',
    [ready, progress, signal('SIGTERM'), ending, progress, doneEarly('SIGTERM'), gone(0)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      'show progress',
      'result',
      `remark ERR_ABORTED stopped by SIGTERM ${at12}${ended}`,
      'startGrace',
      'exit 143',
    ],
  ],
  [
    'succeeds if the job completes despite SIGTERM',
    [ready, signal('SIGTERM'), ending, done, gone(0)],
    [
      'sendJob',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      'result',
      'startGrace',
      'exit 0',
    ],
  ],
  [
    'a second SIGTERM does not wait for the pass',
    [ready, progress, signal('SIGTERM'), ending, signal('SIGTERM'), aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      ...stopping,
      'startGrace',
      `failure 143 ERR_ABORTED stopped by SIGTERM ${at12}${unsaved}`,
      'exit 143',
    ],
  ],
  [
    'reports a fault in the last pass instead of the earlier SIGTERM',
    [ready, signal('SIGTERM'), ending, dataFault, gone(1)],
    [
      'sendJob',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      'startGrace',
      'failure 3 ERR_DATA a:1:1: bad',
      'exit 3',
    ],
  ],
  [
    'keeps the result of a pass that ends soon after the deadline',
    [ready, progress, deadline, ending, doneEarly('deadline'), gone(0)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('deadline'),
      'startGrace 30000',
      endsAfter('the deadline has passed'),
      'result',
      `remark ERR_DEADLINE --deadline 5 s passed ${at12}${ended}`,
      'startGrace',
      'exit 124',
    ],
  ],
  [
    'aborts a pass that runs too long after the deadline',
    [ready, progress, deadline, ending, graceOver, aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('deadline'),
      'startGrace 30000',
      endsAfter('the deadline has passed'),
      ...stopping,
      'startGrace',
      `failure 124 ERR_DEADLINE --deadline 5 s passed ${at12}${unsaved}\nincrease ` +
        '--deadline, or decrease --max-iter',
      'exit 124',
    ],
  ],
  [
    'keeps the saved model if scoring takes too long after SIGTERM',
    [ready, progress, signal('SIGTERM'), ending, saved, graceOver, aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      'startGrace 10000',
      ...stopping,
      'startGrace',
      `failure 143 ERR_ABORTED stopped by SIGTERM ${at12}${unscored}`,
      'exit 143',
    ],
  ],
  [
    'the deadline limits the last pass after SIGTERM',
    [ready, signal('SIGTERM'), ending, deadline, doneEarly('SIGTERM'), gone(0)],
    [
      'sendJob',
      ...stoppingAfter('SIGTERM'),
      'endGrace',
      endsAfter('stopped by SIGTERM'),
      'startGrace 30000',
      'result',
      `remark ERR_ABORTED stopped by SIGTERM while loading${ended}`,
      'startGrace',
      'exit 143',
    ],
  ],
  [
    'SIGUSR1 triggers a checkpoint if checkpoints are enabled',
    [ready, { kind: 'warned', name: 'SIGUSR1' }, { kind: 'warned', name: 'SIGUSR2' }],
    [
      'sendJob',
      'warn SIGUSR1: saving a checkpoint after this pass, then continuing',
      'sendKeep',
      'warn SIGUSR2: a time limit may be near; continuing',
    ],
    { hasCheckpoints: true },
  ],
  [
    "continues after a job scheduler's warning signal",
    [ready, { kind: 'warned', name: 'SIGUSR1' }, done, gone(0)],
    [
      'sendJob',
      'warn SIGUSR1: a time limit may be near; continuing',
      'result',
      'startGrace',
      'exit 0',
    ],
  ],
  [
    'a rank exits when its launcher dies',
    [ready, progress, { kind: 'orphaned', launcher: 'Open MPI' }, aborted, gone(1)],
    [
      'sendJob',
      'show progress',
      ...stopping,
      'startGrace',
      'failure 4 ERR_PEER_LOST Open MPI, which started this process, has exited',
      'exit 4',
    ],
  ],
  [
    'fails with ERR_PEER_LOST if rank 0 is not found',
    [ready, { kind: 'refused', fault: { code: 'ERR_PEER_LOST', message: 'm' } }, aborted, gone(1)],
    ['sendJob', ...stopping, 'startGrace', 'failure 4 ERR_PEER_LOST m', 'exit 4'],
  ],
  [
    'exits silently with 141 when stdout is closed',
    [ready, outputClosed, aborted, gone(1)],
    ['sendJob', ...stopping, 'startGrace', 'exit 141'],
  ],
  [
    'succeeds if stdout is closed after the job has finished',
    [ready, done, outputClosed, gone(0)],
    ['sendJob', 'result', 'startGrace', 'exit 0'],
  ],
  [
    'shows warnings and logs, but no progress, while stopping',
    [
      ready,
      outputClosed,
      progress,
      hostEvent({ kind: 'warning', text: 'w' }),
      hostEvent({ kind: 'log', thread: 0, line: 'l' }),
      gone(0),
    ],
    ['sendJob', ...stopping, 'show warning', 'show log', 'exit 141'],
  ],
  [
    'reports a host that was killed externally',
    [ready, progress, gone(null, 'SIGKILL')],
    [
      'sendJob',
      'show progress',
      `failure 1 ERR_INTERNAL the host process was killed by SIGKILL ${at12}\nit may have ` +
        'been the out-of-memory killer; perpetuum doctor shows free memory',
      'exit 1',
    ],
  ],
  [
    'reports a host that ran out of heap',
    [ready, gone(null, 'SIGABRT', 'FATAL ERROR: JavaScript heap out of memory')],
    [
      'sendJob',
      'failure 1 ERR_INTERNAL the host process was killed by SIGABRT while loading; last ' +
        'output: FATAL ERROR: JavaScript heap out of memory\na thread ran out of JavaScript ' +
        'heap: NODE_OPTIONS=--max-old-space-size=8192',
      'exit 1',
    ],
  ],
  [
    'reports an out-of-memory kill as ERR_LIMIT',
    [ready, { ...gone(null, 'SIGKILL'), outOfMemory: true } as MonitorInput],
    [
      'sendJob',
      'failure 2 ERR_LIMIT the host process was killed by SIGKILL while loading\nout of ' +
        'memory: give the machine, or this container, more memory, or use less data; ' +
        'perpetuum doctor shows free memory',
      'exit 2',
    ],
  ],
  [
    'reports exhausted address space as ERR_LIMIT',
    [ready, gone(null, 'SIGTRAP', '# Fatal process OOM in Failed to reserve memory')],
    [
      'sendJob',
      'failure 2 ERR_LIMIT the host process was killed by SIGTRAP while loading; last ' +
        'output: # Fatal process OOM in Failed to reserve memory\n' +
        advice.addressSpace,
      'exit 2',
    ],
  ],
  [
    'reports a thread limit at startup as ERR_LIMIT',
    [gone(1, null, 'Error: EAGAIN')],
    [
      'failure 2 ERR_LIMIT the host process exited with code 1 while starting; last output: ' +
        'Error: EAGAIN\nthe limit on processes and threads may have been reached: raise ' +
        'ulimit -u, or pids.max of the container, or use fewer --threads',
      'exit 2',
    ],
  ],
  [
    'includes the last output of a host that exits during startup',
    [gone(7, null, 'one', 'two')],
    [
      'failure 1 ERR_INTERNAL the host process exited with code 7 while starting; last ' +
        `output: one | two\n${report}`,
      'exit 1',
    ],
  ],
  [
    'treats process.exit(0) in a custom algorithm as a failure',
    [ready, gone(0)],
    [
      'sendJob',
      'failure 1 ERR_PROGRAM the host process exited with code 0 while loading\na custom ' +
        'algorithm must not call process.exit; return to end the run',
      'exit 1',
    ],
    { isCustomProgram: true },
  ],
  [
    'reports a host that cannot be started',
    [notStarted],
    ['failure 2 ERR_LIMIT the host process could not be started', 'exit 2'],
  ],
  [
    'kills a host after the heartbeat timeout',
    [ready, tick, tick, alive, tick, tick, tick, gone(null, 'SIGKILL')],
    [
      'sendJob',
      'kill',
      'startGrace',
      'failure 1 ERR_TIMEOUT the host process has not responded for 3 s while loading; it was killed',
      'exit 1',
    ],
  ],
  [
    'handles a host that is silent during startup',
    [tick, tick, tick, gone(null, 'SIGKILL')],
    [
      'kill',
      'startGrace',
      'failure 1 ERR_TIMEOUT the host process has not responded for 3 s while starting; it ' +
        `was killed\n${formatMessage(threadsRemedy)}`,
      'exit 1',
    ],
  ],
  [
    'ignores inputs after exiting',
    [ready, done, gone(0), signal('SIGINT'), graceOver, deadline, gone(1), tick],
    ['sendJob', 'result', 'startGrace', 'exit 0'],
  ],
];

for (const [name, inputs, outputs, changes] of paths) {
  test(`monitor: ${name}`, () => assert.equal(run(inputs, changes), [...outputs]));
}

test('monitor: a rank that never reports progress omits "before its first progress"', () => {
  const describeExit = (follows: boolean) =>
    run([ready, loaded, gone(null, 'SIGKILL')], { follows }).join();
  assert.match(describeExit(false), 'while training, before its first progress');
  assert.match(describeExit(true), 'while training');
  assert.not.match(describeExit(true), 'first progress');
});

// Counts the machine's outputs, independent of its own state.
test('monitor: exit is emitted at most once, and last, for any order of inputs', () => {
  const inputs = [ready, progress, done, dataFault, signal('SIGINT'), deadline, outputClosed];
  const early = [signal('SIGTERM'), ending, doneEarly('SIGTERM')];
  const all = [...inputs, ...early, graceOver, tick, gone(0), gone(null, 'SIGKILL')];
  let state = 1;
  const below = (n: number) => (state = (state * 48271) % 2147483647) % n;
  for (let round = 0; round < 3000; round++) {
    const order = Array.from({ length: 12 }, () => all[below(all.length)] ?? tick);
    const words = run([...order, gone(1)]);
    const exits = words.filter((output) => output.startsWith('exit'));
    assert.is(exits.length, 1, words.join('; '));
    assert.is(words.at(-1), exits[0]);
    assert.ok(words.filter((output) => output === 'sendJob').length <= 1);
    const failed = words.some((output) => output.startsWith('failure'));
    if (failed) assert.is.not(exits[0], 'exit 0', words.join('; '));
  }
});

test.run();
