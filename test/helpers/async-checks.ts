// Checks that the calls of async-calls.ts leave the event loop free, and obey their signals.
// CALLS='regex' selects calls by name, and ROWS=N sets the size of the long cases. TURNS=1 prints the longest turn of each.
import { getEventListeners } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as P from '../../src/index.ts';
import { listAsyncCalls, type AsyncCall } from './async-calls.ts';
import { measureLongestTurn } from './event-loop.ts';
import { longTest } from './long.ts';

export const turnMaxMs = 50;
/** A call may still resolve this soon after its signal has fired. */
const lastStepMaxMs = 500;
const rows = Number(process.env['ROWS'] ?? 300_000);
export const reason = new RangeError('the client has left');
export const select = ({ calls }: { calls: readonly AsyncCall[] }, names = '') =>
  calls.filter(({ name }) => name.match(process.env['CALLS'] ?? '') && name.match(names));

/** What is wrong with the outcome of an aborted call; undefined if nothing is. */
export async function findAbortFault(call: Promise<unknown>, signal: AbortSignal) {
  const error = await call.then(
    () => 'it has resolved',
    (thrown: unknown) => thrown,
  );
  if (!(error instanceof P.SystemError) || error.code !== 'ERR_ABORTED') return String(error);
  if (error.cause !== reason) return 'the cause is not the reason';
  return getEventListeners(signal, 'abort').length > 0 ? 'a listener is left' : undefined;
}

/** Runs `check` on each call. It returns what is wrong, if anything is. */
export async function checkEach(
  calls: readonly AsyncCall[],
  check: (call: AsyncCall) => Promise<string | undefined>,
) {
  const faults = [];
  for (const call of calls) {
    const fault = await check(call).catch(String);
    if (fault !== undefined) faults.push(`${call.name}: ${fault}`);
  }
  assert.is(faults.join('\n'), '');
}

/**
 * A turn includes the pauses of the garbage collector. One of them may be due to what earlier calls have left, so a call has
 * three attempts. `turns` gets the longest turn of each.
 */
export async function findLongTurn({ prepare }: AsyncCall, size: number, turns: number[] = []) {
  for (let attempt = 0; attempt < 3; attempt++) {
    const [start, { signal }] = [await prepare(size), new AbortController()];
    turns.push(Math.round(await measureLongestTurn(() => start({ signal }))));
    if (getEventListeners(signal, 'abort').length > 0) return 'a listener is left';
    if (turns[attempt] < turnMaxMs) return undefined;
  }
  return `turns of ${turns.join(', ')} ms`;
}

async function findIgnoredSignal({ prepare }: AsyncCall) {
  for (const delayMs of [0, 150]) {
    const [start, stop] = [await prepare(rows), new AbortController()];
    const call = start({ signal: stop.signal });
    const settled = call.then(
      () => true,
      () => true,
    );
    if (await Promise.race([settled, setTimeout(delayMs, false)])) return void (await call);
    stop.abort(reason);
    const abortedMs = performance.now();
    const fault = await findAbortFault(call, stop.signal);

    const isFinishing = performance.now() - abortedMs < lastStepMaxMs;
    if (fault !== undefined && !(fault === 'it has resolved' && isFinishing)) return fault;
  }
  return undefined;
}

/** The long cases take minutes, so this many test files share them. */
const files = 5;

/** Defines the long cases of every `files`th call. `file` counts from 1. */
export function testLargeCalls(file: number): void {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-loop-'));
  let listing: ReturnType<typeof listAsyncCalls> | undefined;
  const listCalls = async () => {
    const { calls } = await (listing ??= listAsyncCalls(folder));
    return select({ calls: calls.filter((_, index) => index % files === file - 1) });
  };
  test.before(() => void process.removeAllListeners('warning'));
  test.after(async () => {
    await P.close();
    rmSync(folder, { recursive: true });
  });
  longTest(`no call keeps the event loop for ${turnMaxMs} ms, on ${rows} rows`, async () => {
    await checkEach(await listCalls(), async (call) => {
      const turns: number[] = [];
      const fault = await findLongTurn(call, rows, turns);
      if (process.env['TURNS']) process.stdout.write(`${turns.join(', ')} ms: ${call.name}\n`);
      return fault;
    });
  });
  longTest('every call that is still running stops when its signal fires', async () => {
    await checkEach(await listCalls(), findIgnoredSignal);
  });
}
