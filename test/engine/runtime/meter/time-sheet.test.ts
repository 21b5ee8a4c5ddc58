// The time breakdown of a thread: every moment belongs to exactly one category.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tableLock, TimeSheet } from '../../../../src/engine/runtime/meter/time-sheet.ts';

const at = (nowMs: number, kernelMs = 0) => ({ nowMs, kernelMs });

function sumCauses({ causes }: ReturnType<TimeSheet['end']>): number {
  return Object.values(causes).reduce((sum, ms) => sum + ms, 0);
}

test('time sheet: categories sum to the elapsed time minus kernel time', () => {
  const sheet = new TimeSheet('other', at(100));
  sheet.enter('other', at(110));
  sheet.enter('folding', at(130, 15));
  sheet.enter('waiting', at(131, 15), 'worker 1');
  sheet.enter('other', at(141, 15));
  const end = sheet.end(at(200, 60));
  assert.equal(
    { ...end.causes },
    {
      starting: 10,
      loading: 0,
      waiting: 10,
      folding: 1,
      scheduling: 0,
      mailbox: 0,
      collecting: 0,
      capturing: 0,
      other: 5 + 14,
      idle: 0,
    },
  );
  assert.is(sumCauses(end), 100 - 60);
});

test('time sheet: waits are grouped by target, longest first', () => {
  const sheet = new TimeSheet('other', at(0));
  sheet.enter('waiting', at(0), 'worker 1');
  sheet.enter('waiting', at(3), 'worker 2');
  sheet.enter('waiting', at(10), 'worker 1');
  sheet.enter('other', at(11));
  sheet.enter('waiting', at(12), 'worker 3');
  sheet.enter('other', at(12.1));
  assert.equal(sheet.takeLongWaits(), [
    { fromMs: 0, toMs: 3, target: 'worker 1' },
    { fromMs: 3, toMs: 10, target: 'worker 2' },
    { fromMs: 10, toMs: 11, target: 'worker 1' },
  ]);
  assert.equal(sheet.takeLongWaits(), [], 'each is taken once');
  const { waits } = sheet.end(at(20));
  assert.equal(
    waits.map(({ target, ms }) => [target, Math.round(ms * 10) / 10]),
    [
      ['worker 2', 7],
      ['worker 1', 4],
      ['worker 3', 0.1],
    ],
  );
});

test('time sheet: a target identified during a wait applies to the whole wait', () => {
  const sheet = new TimeSheet('other', at(0));
  sheet.enter('waiting', at(0), 'others');
  sheet.enter('waiting', at(6), 'worker 1');
  sheet.enter('other', at(8));
  assert.equal(sheet.takeLongWaits(), [{ fromMs: 0, toMs: 8, target: 'worker 1' }]);
  assert.equal(sheet.end(at(9)).waits, [{ target: 'worker 1', ms: 8 }]);
});

test('time sheet: unattributed waits are prorated over known targets, except the lock', () => {
  const sheet = new TimeSheet('other', at(0));
  sheet.enter('waiting', at(0), 'worker 1');
  sheet.enter('other', at(3));
  sheet.enter('waiting', at(3), 'worker 2');
  sheet.enter('other', at(4));
  sheet.enter('waiting', at(4));
  sheet.enter('other', at(12));
  sheet.recordWait({ fromMs: 12, toMs: 14, target: tableLock });
  const { causes, waits } = sheet.end(at(20));
  assert.is(causes.waiting, 14);
  assert.equal(waits, [
    { target: 'worker 1', ms: 9 },
    { target: 'worker 2', ms: 3 },
    { target: tableLock, ms: 2 },
  ]);
});

test('time sheet: a nested wait is subtracted from the enclosing category', () => {
  const sheet = new TimeSheet('other', at(0));
  sheet.enter('folding', at(10));
  const wait = { fromMs: 11, toMs: 15, target: 'the lock of the tables' };
  sheet.recordWait(wait);
  const { causes, waits } = sheet.end(at(20));
  assert.equal([causes.starting, causes.folding, causes.waiting], [10, 6, 4]);
  assert.equal(waits, [{ target: wait.target, ms: 4 }]);
  assert.equal(sheet.takeLongWaits(), [wait]);
});

test('time sheet: a pause is subtracted from the category that it interrupted', () => {
  const sheet = new TimeSheet('other', at(0));
  sheet.enter('other', at(0));
  sheet.enter('loading', at(100));
  sheet.enter('other', at(200));
  sheet.enter('folding', at(300));
  sheet.enter('other', at(400));
  sheet.recordPause({ cause: 'idle', atMs: 20, ms: 50 });
  sheet.recordPause({ cause: 'collecting', atMs: 150, ms: 30 });
  sheet.recordPause({ cause: 'collecting', atMs: 350, ms: 5 });
  const end = sheet.end(at(400));
  const { loading, idle, collecting, folding } = end.causes;
  assert.equal([loading, idle, collecting], [70, 50, 35]);
  assert.ok(folding < 100 && folding > 95, 'a share of it');
  assert.is(Math.round(sumCauses(end)), 400);
});

test.run();
