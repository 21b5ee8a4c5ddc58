// The state of the training page, and the wording of its messages.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Outcome } from '../../../src/apps/tab/page/messages.ts';
import {
  initialState,
  step,
  type PageEvent,
  type PageState,
} from '../../../src/apps/tab/page/state.ts';
import { formatForPage } from '../../../src/apps/tab/page/wording.ts';
import { msg } from '../../../src/base/message.ts';
import { createTestPrng } from '../../helpers/lab.ts';

const createFile = (name: string) => ({ name, bytes: new Uint8Array() });
const run = (...events: PageEvent[]) => events.reduce(step, initialState);
const file: PageEvent = { kind: 'file', file: createFile('a.csv') };
const rows: PageEvent = { kind: 'rows', file: createFile('b.csv') };
const untick = (column: string): PageEvent => ({ kind: 'feature', column, isUsed: false });

/** The outcome names the task that it was trained for. */
const finish = ({ request, task }: PageState): PageEvent => {
  const outcome = { about: JSON.stringify(task) } as Outcome;
  return { kind: 'message', request, message: { kind: 'done', outcome } };
};

test('training page: an outcome is that of the current task, in any order of events', () => {
  const prng = createTestPrng(151);
  let [state, outcomes] = [initialState, 0];
  const started: PageState[] = [];
  for (let i = 0; i < 3000; i++) {
    const column = String(prng.below(4));
    const late = started.at(-1 - prng.below(3));
    const events: PageEvent[] = [
      { kind: 'file', file: createFile(column) },
      { kind: 'target', column },
      { kind: 'regression' },
      untick(column),
      rows,
      ...(late ? [finish(late), finish(late)] : []),
    ];
    const before = state;
    state = step(state, events[prng.below(events.length)]!);
    if (state.request !== before.request) started.push(state);
    if (state.outcome === undefined) continue;
    assert.is(state.outcome.about, JSON.stringify(state.task));
    outcomes += 1;
  }
  assert.ok(outcomes > 100);
});

test('training page: changes of features add up before any worker has answered', () => {
  assert.equal(run(file, untick('0'), untick('2')).task?.without, ['0', '2']);
  const again = run(file, untick('0'), untick('2'), { kind: 'feature', column: '0', isUsed: true });
  assert.equal(again.task?.without, ['2']);
  assert.equal(run(file, untick('0'), { kind: 'target', column: '0' }).task?.without, []);
  assert.equal(run(file, untick('0'), file).task?.without, []);
});

test('training page: dropped rows are predicted if there is a model, and else trained on', () => {
  assert.is(run(rows).task?.name, 'b.csv');
  const trained = run(file, finish(run(file)));
  assert.equal(step(trained, rows), { ...trained, newRows: createFile('b.csv') });
  assert.is(step(step(trained, rows), file).newRows, undefined);
});

test('training page: messages name its controls, and no options or commands', () => {
  const cases = [
    [
      msg`a: "y" is unique; choose the target with --label`,
      'a: "y" is unique; to predict another column, choose it under “Target”',
    ],
    [
      msg`x leaks: exclude it with --drop x`,
      'x leaks; to leave a column out, clear its box under “Features”',
    ],
    [
      msg`dropped a: free text, which --text a keeps; b: empty; override with --numeric`,
      'dropped a: free text; b: empty',
    ],
    [msg`no rows\ncheck it with perpetuum inspect`, 'no rows'],
    [msg`no rows\nadd some`, 'no rows; add some'],
    [msg`dropped id; ${'--odd name'}: empty`, 'dropped id; --odd name: empty'],
  ] as const;
  for (const [message, text] of cases) assert.is(formatForPage(message), text);
});

test.run();
