import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { chooseVariant } from '../../../src/engine/memory/kernels.ts';

function withEnvironment<T>(value: string | undefined, body: () => T): T {
  const before = process.env['PERPETUUM_KERNELS'];
  if (value === undefined) delete process.env['PERPETUUM_KERNELS'];
  else process.env['PERPETUUM_KERNELS'] = value;
  try {
    return body();
  } finally {
    if (before === undefined) delete process.env['PERPETUUM_KERNELS'];
    else process.env['PERPETUUM_KERNELS'] = before;
  }
}

for (const reproducible of [true, false]) {
  test(`kernels: the environment chooses the build (reproducible: ${reproducible})`, () => {
    const choose = (value: string) => withEnvironment(value, () => chooseVariant({ reproducible }));
    assert.is(choose('release'), 'release');
    assert.is(choose('debug'), 'debug');
    assert.ok(['relaxed', 'release'].includes(choose('relaxed')), 'where the machine has it');
    assert.throws(
      () => choose('fast'),
      (error: unknown) =>
        error instanceof SystemError &&
        error.code === 'ERR_CONFIG' &&
        error.message.includes('got "fast"'),
    );
  });
}

test('kernels: a reproducible run uses the build without fused multiply-add', () => {
  const choose = (reproducible: boolean) =>
    withEnvironment(undefined, () => chooseVariant({ reproducible }));
  assert.is(choose(true), 'release');
  assert.ok(['relaxed', 'release'].includes(choose(false)));
});

test.run();
