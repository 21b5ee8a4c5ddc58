import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toThreadFault } from '../../../src/engine/supervisor/thread-fault.ts';
import { formatMessage } from '../../../src/base/message.ts';
import { advice } from '../../../src/base/platform-advice.ts';

const fault = (code: string, message: string) => {
  const found = toThreadFault(Object.assign(new Error(message), { code }), 'worker 1', 3);
  return `${found.code} ${formatMessage(found.message)}`;
};

test('a thread that cannot start fails with ERR_LIMIT, not ERR_PROGRAM', () => {
  const files = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: EMFILE');
  assert.match(
    files,
    RegExp(`^ERR_LIMIT worker 1 cannot start .*EMFILE\\)\n.*${advice.openFiles}$`),
  );
  const memory = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: ENOMEM');
  assert.match(memory, RegExp(`^ERR_LIMIT worker 1 cannot start .*\n.*${advice.addressSpace}`));
  const processes = fault('ERR_WORKER_INIT_FAILED', 'Worker initialization failure: EAGAIN');
  assert.match(processes, RegExp(`^ERR_LIMIT worker 1 cannot start .*\n.*${advice.threads}`));
  assert.is(fault('', 'mine'), 'ERR_PROGRAM worker 1 failed at clock 3: mine');
});

test.run();
