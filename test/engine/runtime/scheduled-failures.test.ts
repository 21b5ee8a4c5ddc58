// A scheduled run over several hosts ends on all of them when it ends on one, with the reason, the host, the time
// and the awaited event in the message.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError, type ErrorCode } from '../../../src/base/errors.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withNewCluster } from '../../helpers/joined-hosts.ts';
import { importProgram, request } from '../../helpers/hosts.ts';
import { startProxy } from '../../helpers/proxy.ts';
import type { SharingOptions } from '../../programs/sharing-program.ts';
import { some } from '../../helpers/long.ts';

/** Far longer than a run needs on a busy machine, but not endless. */
const endMsMax = 20_000;

type FailureOptions = {
  readonly way?: SharingOptions['way'];
  readonly module?: string;
  /** Called on rank 0's first progress. */
  readonly during?: (hosts: readonly Host[]) => void;
  readonly signal?: AbortSignal;
  readonly through?: (port: number) => Promise<number>;
};

/** Error of each host's run. */
async function runToFailures(
  threads: readonly number[],
  asked: FailureOptions,
): Promise<SystemError[]> {
  const { module = 'sharing-program', way, during, signal, through } = asked;
  const program = await importProgram(module);
  const options: SharingOptions = {
    clocks: 100_000,
    bulk: 1000,
    ...(way !== undefined && { way }),
  };
  let startMs = 0;
  let told = false;
  const runToFailure = async (hosts: readonly Host[], rank: number) => {
    const hooks = {
      ...(rank === 1 && signal !== undefined && { signal }),
      onEvent: () => {
        if (rank === 0 && !told) during?.(hosts);
        told ||= rank === 0;
      },
    };
    const found = await hosts[rank]!.run(program, request(module, options), hooks).catch(
      (error: unknown) => error,
    );
    if (found instanceof SystemError) return found;
    throw new Error(`rank ${rank} did not fail`, { cause: found });
  };
  const failures = await withNewCluster(
    threads,
    (hosts) => {
      startMs = performance.now();
      return Promise.all(hosts.map((_, rank) => runToFailure(hosts, rank)));
    },
    through,
  );
  assert.ok(performance.now() - startMs < endMsMax, 'ended in time');
  return failures;
}

function check(error: SystemError | undefined, code: ErrorCode, ...words: RegExp[]): void {
  assert.is(error?.code, code, error?.message);
  for (const word of words) assert.match(error?.message ?? '', word);
}

const pushes = [
  ['throw', /push went wrong/],
  ['share', /"board" has 64 bytes, got 8 from byte 60/],
  ['name', /no buffer or table "nobody"; the program declares/],
  ['worker', /workers are 0 to 3, got 4/],
] as const;
for (const [way, words] of some(pushes, 2)) {
  test(`scheduled: a push that fails on rank 2 stops all hosts (${way})`, async () => {
    const [zero, one, two] = await runToFailures([1, 1, 2], { way });
    check(two, 'ERR_PROGRAM', words, /\(worker 1 at clock 2\)/);
    check(zero, 'ERR_PROGRAM', words, /^rank 2: /, /\(worker 1 at clock 2\)/);
    check(one, 'ERR_PROGRAM', words, /^rank 2: /);
  });
}

test('scheduled: a schedule that fails on rank 0 stops all hosts', async () => {
  const [zero, one] = await runToFailures([1, 1], { way: 'schedule', module: 'failing-schedule' });
  check(zero, 'ERR_PROGRAM', /^schedule went wrong \(the scheduler at clock 2\)/);
  check(one, 'ERR_PROGRAM', /^rank 0: schedule went wrong/);
});

test('scheduled: an abort on one host stops all hosts', async () => {
  const controller = new AbortController();
  const during = () => controller.abort();
  const [zero, one] = await runToFailures([1, 1], { during, signal: controller.signal });
  check(one, 'ERR_ABORTED', /^the run was stopped before it finished$/);
  check(zero, 'ERR_ABORTED', /^rank 1: the run was stopped before it finished$/);
});

test('scheduled: closing a host mid-run aborts the run', async () => {
  const during = (hosts: readonly Host[]) => void hosts[1]?.close();
  const [zero] = await runToFailures([1, 1, 1], { during });
  check(zero, 'ERR_ABORTED', /rank 1/);
});

test('scheduled: a silent disconnect fails both hosts with ERR_PEER_LOST', async () => {
  const open = { proxy: undefined as Awaited<ReturnType<typeof startProxy>> | undefined };
  const through = async (port: number) => {
    open.proxy = await startProxy(port);
    return open.proxy.port;
  };
  const during = () => open.proxy?.block(true);
  const [zero, one] = await runToFailures([1, 1], { during, through, way: 'slow' });
  open.proxy?.close();
  check(zero, 'ERR_PEER_LOST', /rank 1/, /waited for the reports of rank 1 at clock \d+$/);
  check(one, 'ERR_PEER_LOST', /rank 0/, /waited for the schedule of clock \d+ from rank 0/);
});

test('scheduled: sparse tables are refused on several hosts', async () => {
  const [zero, one] = await runToFailures([1, 1], { module: 'sparse-schedule' });
  check(zero, 'ERR_CONFIG', /has no sparse tables on several hosts, .* has "words"/);
  check(one, 'ERR_CONFIG', /has no sparse tables on several hosts/);
});

test.run();
