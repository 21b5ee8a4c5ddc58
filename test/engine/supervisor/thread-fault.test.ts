import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toThreadFault } from '../../../src/engine/supervisor/thread-fault.ts';
import { formatMessage } from '../../../src/base/message.ts';

const fault = (code: string, message: string) => {
  const found = toThreadFault(Object.assign(new Error(message), { code }), 'worker 1', 3);
  return `${found.code} ${formatMessage(found.message)}`;
};

test('a thread that cannot start fails with ERR_LIMIT, not ERR_PROGRAM', () => {
  const files = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: EMFILE');
  assert.match(files, /^ERR_LIMIT worker 1 cannot start .*EMFILE\)\n.*ulimit -n$/);
  const memory = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: ENOMEM');
  assert.match(memory, /^ERR_LIMIT worker 1 cannot start .*\n.*ulimit -v/);
  const processes = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: EAGAIN');
  assert.match(processes, /^ERR_LIMIT worker 1 cannot start .*\n.*ulimit -u/);
  assert.is(fault('', 'mine'), 'ERR_PROGRAM worker 1 failed at clock 3: mine');
});

test.run();
