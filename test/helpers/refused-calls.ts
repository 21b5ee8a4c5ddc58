// Asserts that a call of the library throws or rejects.
import * as assert from 'uvu/assert';

export async function assertRefused(call: () => unknown, text: string, code = 'ERR_CONFIG') {
  let error: { code?: string; message: string } = { message: 'no error' };
  try {
    await call();
  } catch (thrown) {
    error = thrown as Error;
  }
  assert.match(error.message, text, error.message);
  assert.is(error.code, code, error.message);
}
