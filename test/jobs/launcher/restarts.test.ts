// When a launch restarts after losing a host. test/jobs/simulation/restarts has the randomized tests.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { describeLostCheckpoint } from '../../../src/jobs/checkpoint/lost-checkpoint.ts';
import type { JobDone, TrainDone } from '../../../src/jobs/job.ts';
import type { FromHost } from '../../../src/jobs/launcher/channel.ts';
import {
  resizeEvent,
  RestartMachine,
  type RestartOutput,
} from '../../../src/jobs/launcher/restart-machine.ts';
import type { RankEnd } from '../../../src/jobs/launcher/monitor-machine.ts';
import { formatMessage } from '../../../src/base/message.ts';

const end: RankEnd = { code: null, signal: 'SIGKILL', outputTail: [] };
const away: RankEnd = {
  code: 255,
  signal: null,
  outputTail: [],
  fault: { code: 'ERR_PEER_LOST', message: 'b: it cannot be reached' },
};
const unknown: RankEnd = {
  ...away,
  fault: { code: 'ERR_CONFIG', message: 'b: its name cannot be resolved' },
};
const done: JobDone = { command: 'train', result: { model: 'mlr' } as TrainDone };

function open(restartsMax = 3, spares = 0) {
  const machine = new RestartMachine({
    hosts: ['a', 'b', 'c', 'd', 'e'].slice(0, 3 + spares),
    spares,
    preemptible: [1, 2],
    port: 0,
    deadlineMs: undefined,
    silentTicksMax: 3,
    hasCheckpoints: true,
    isCustomProgram: false,
    restartsMax,
  });
  machine.step({ kind: 'begin' });
  const sendMessage = (rank: number, message: FromHost) =>
    machine.step({ kind: 'message', rank, message });
  const leave = (rank: number, how = end) => machine.step({ kind: 'exit', rank, end: how });
  return {
    machine,
    say: sendMessage,
    leave,
    /** All ranks work, and rank 0 has reported a clock. */
    work(size: number, clock: number) {
      for (let rank = 0; rank < size; rank++) sendMessage(rank, { kind: 'ready' });
      sendMessage(0, { kind: 'event', event: { kind: 'listening', host: 'a', port: 1 } });
      sendMessage(0, { kind: 'event', event: { kind: 'progress', clock, values: {} } });
    },
    /** Rank `lost` is gone first, then the others; the last outputs. */
    lose(size: number, lost: number, how = end): readonly RestartOutput[] {
      const others = Array.from({ length: size }, (_, rank) => rank).filter((one) => one !== lost);
      let last = leave(lost, how);
      for (const rank of others) last = leave(rank);
      return last;
    },
  };
}

const kinds = (outputs: readonly RestartOutput[]) => outputs.map(({ kind }) => kind).join(' ');
const findFailure = (outputs: readonly RestartOutput[]) => {
  const found = outputs.find((output) => output.kind === 'failure');
  return found?.kind === 'failure' ? formatMessage(found.fault.message) : '';
};

test('restarts: losing a host restarts all hosts, and the result records it', () => {
  const run = open();
  run.work(3, 12);
  const [restart, ...starts] = run.lose(3, 1);
  assert.is(kinds(starts), 'start start start');
  assert.equal(restart?.kind === 'restart' && [restart.members, restart.restart], [[0, 1, 2], 1]);
  run.work(3, 40);
  const [result] = run.say(0, { kind: 'done', done });
  assert.equal(result, {
    kind: 'result',
    done: { command: 'train', result: { model: 'mlr', restarts: 1 } },
  });
});

test('restarts: repeated preemption before the first clock does not end the run', () => {
  const run = open(50);
  run.work(3, 12);
  run.lose(3, 1);
  for (let restart = 2; restart < 9; restart++) {
    for (let rank = 0; rank < 3; rank++) run.say(rank, { kind: 'ready' });
    assert.match(kinds(run.lose(3, 1)), /^restart/);
  }
});

test('restarts: a second crash at the same clock fails the run with its cause', () => {
  const run = open();
  const crash = { ...end, signal: 'SIGSEGV' };
  run.work(3, 12);
  run.lose(3, 1, crash);
  run.work(3, 12);
  const outputs = run.lose(3, 1, crash);
  assert.is(kinds(outputs), 'failure exit');
  assert.match(
    findFailure(outputs),
    /^rank 1 \(b\) is lost: .* at clock 12\n[^]*before the restart/,
  );
});

test('restarts: a first unattributed peer loss during startup triggers a restart', () => {
  const run = open();
  for (let rank = 0; rank < 3; rank++) run.say(rank, { kind: 'ready' });
  run.say(0, { kind: 'event', event: { kind: 'listening', host: 'a', port: 1 } });
  run.say(1, { kind: 'fault', fault: { code: 'ERR_PEER_LOST', message: 'no answer' } });
  run.machine.step({ kind: 'causeOver' });
  assert.match(kinds(run.lose(3, 0)), /^restart/);
});

for (const [why, how] of [
  ['is unreachable', away],
  ['has a bad hostname or key', unknown],
] as const) {
  test(`restarts: a host that ${why} is excluded without using up a restart`, () => {
    const run = open(1);
    run.work(3, 12);
    run.lose(3, 1);
    const [restart] = run.lose(3, 1, how);
    assert.equal(restart?.kind === 'restart' && [restart.members, restart.restart], [[0, 2], 1]);
    run.work(2, 30);
    const last = run.lose(2, 1);
    assert.is(kinds(last), 'failure exit');
    assert.match(findFailure(last), /^rank 1 \(c\) is lost[^]*after 1 restart/);
  });

  test(`restarts: a spare replaces a host that ${why} at startup`, () => {
    const run = open(3, 1);
    const [restart] = run.lose(3, 1, how);
    assert.equal(restart?.kind === 'restart' && [restart.members, restart.restart], [[0, 2, 3], 0]);
    assert.is(kinds(run.lose(3, 0, how)), 'failure exit');
  });

  test(`restarts: without spares, the initial launch fails if a host ${why}`, () => {
    assert.is(kinds(open().lose(3, 1, how)), 'failure exit');
  });
}

test('restarts: a machine that never responds is excluded', () => {
  const run = open();
  run.work(3, 12);
  run.lose(3, 1);
  for (const rank of [0, 2]) run.say(rank, { kind: 'ready' });
  const outputs = [1, 2, 3, 4].flatMap(() => {
    for (const rank of [0, 2]) run.say(rank, { kind: 'alive' });
    return run.machine.step({ kind: 'tick' });
  });
  assert.match(kinds(outputs), /^kill /);
  const [restart] = run.lose(3, 1);
  assert.equal(restart?.kind === 'restart' && restart.members, [0, 2]);
});

test('restarts: a spare replaces an unreachable host until it returns', () => {
  const run = open(3, 1);
  const readRestart = ([restart]: readonly RestartOutput[]) =>
    restart?.kind === 'restart' && [restart.members, restart.restart];
  run.work(3, 12);
  assert.equal(readRestart(run.lose(3, 1)), [[0, 1, 2], 1]);
  assert.equal(readRestart(run.lose(3, 1, away)), [[0, 2, 3], 1]);
  run.work(3, 30);
  assert.equal(readRestart(run.lose(3, 0)), [[0, 1, 2], 2]);
  assert.equal(readRestart(run.lose(3, 0, away)), [[1, 2, 3], 2]);
  assert.equal(readRestart(run.lose(3, 2, away)), [[1, 2], 2]);
});

test('restarts: signals and data errors do not trigger a restart', () => {
  const stopped = open();
  stopped.work(3, 12);
  stopped.leave(1);
  stopped.machine.step({ kind: 'signal', name: 'SIGINT' });
  stopped.leave(0);
  assert.is(kinds(stopped.leave(2)), 'failure exit');

  const wrong = open();
  wrong.work(3, 12);
  wrong.say(1, { kind: 'fault', fault: { code: 'ERR_DATA', message: 'a:1:1: bad' } });
  assert.is(kinds(wrong.lose(3, 1)), 'failure exit');
});

test('a spare replaces a host that never started, even with restarts disabled', () => {
  const run = open(0, 1);
  const restart = run.lose(3, 1, away).find((output) => output.kind === 'restart');
  assert.equal(restart?.members, [0, 2, 3]);
  run.work(3, 5);
  assert.match(kinds(run.lose(3, 1)), /failure exit$/);
});

test('restarts: out-of-memory hosts restart while the thread count keeps decreasing', () => {
  const run = open(0);
  const fill = (threads: number) => {
    run.work(3, 0);
    run.say(1, { kind: 'fault', fault: { code: 'ERR_LIMIT', message: 'full', threads } });
    return run.lose(3, 1);
  };
  for (const threads of [32, 16]) {
    assert.is(kinds(fill(threads)), 'restart start start start');
    assert.is(run.machine.threadsMax, threads);
  }
  assert.match(findFailure(fill(16)), /full/);
});

const readResize = ([resize]: readonly RestartOutput[]) =>
  resize?.kind === 'resize' && resize.members;

test('notice: the run pauses at a checkpoint, and a spare takes over without a restart', () => {
  const run = open(0, 1);
  run.work(3, 12);
  assert.is(kinds(run.say(0, { kind: 'notice' })), '', 'a local host');
  assert.is(kinds(run.say(1, { kind: 'notice' })), 'warn sendPause');
  assert.is(kinds(run.say(1, { kind: 'notice' })), '', 'agent and host both report it');
  assert.match(kinds(run.say(0, { kind: 'paused' })), /^sendStop/);
  assert.equal(readResize(run.lose(3, 0)), [0, 2, 3]);
  run.work(3, 13);
  assert.equal(run.say(0, { kind: 'done', done })[0], { kind: 'result', done });
});

test('notice: a host that is gone before the checkpoint is no restart either', () => {
  const run = open(0);
  run.work(3, 12);
  run.say(2, { kind: 'notice' });
  assert.equal(readResize(run.lose(3, 2)), [0, 1]);
});

test('notice: a signal or the deadline during the pause ends the run with its own exit code', () => {
  for (const [input, code] of [
    [{ kind: 'signal', name: 'SIGTERM' }, 143],
    [{ kind: 'deadline' }, 124],
  ] as const) {
    for (const isPausedFirst of [true, false]) {
      const run = open();
      run.work(3, 12);
      run.say(1, { kind: 'notice' });
      if (!isPausedFirst) run.machine.step(input);
      run.say(0, { kind: 'paused' });
      if (isPausedFirst) run.machine.step(input);
      assert.equal(run.lose(3, 0).at(-1), { kind: 'exit', code });
    }
  }
});

test('notice: a finished training is not paused', () => {
  const run = open();
  run.work(3, 12);
  run.say(0, { kind: 'event', event: { kind: 'finished' } });
  assert.is(kinds(run.say(1, { kind: 'notice' })), '');
});

test('restarts: a rank 0 that finds only an older checkpoint than the last one says so', () => {
  const run = open();
  run.work(3, 12);
  run.say(0, { kind: 'checkpointed', written: '2027-01-02' });
  run.lose(3, 0);
  const launch = { by: 'launch', id: 'a', ...run.machine.ledger.history } as const;
  const describe = (written: string) =>
    formatMessage(describeLostCheckpoint(launch, { directory: 'state', written }) ?? '');
  assert.match(describe('2027-01-01'), 'lacks the checkpoint of 2027-01-02');
  assert.is(describe('2027-01-02'), '');
});

test('resize: the text names each machine once, and none at the start', () => {
  const names = ['a', 'b', 'b', 'c'];
  const start = resizeEvent(names, [], [0, 1, 2]);
  assert.equal([start.text, start.joined], ['starting on 3 of 4 hosts', ['a', 'b', 'b']]);
  assert.is(
    resizeEvent(names, [0, 3], [0, 1, 2]).text,
    'continuing on 3 of 4 hosts; 2 hosts on b joined; c left',
  );
});

test.run();
