// Messages hold the keys of their options, and leave inserted text alone.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  applyWording,
  editMessage,
  fromFault,
  SystemError,
  toFault,
} from '../../src/base/errors.ts';
import {
  boundLength,
  dedupeMessages,
  editText,
  findCode,
  formatMessage,
  joinMessages,
  listOptions,
  markExample,
  msg,
  omitCells,
  splitLines,
  withCode,
} from '../../src/base/message.ts';

const upperCase = (option, following) => option.toUpperCase() + following;

test('only the literal parts of a template name options', () => {
  const message = msg`--${'max-iter'} ${3}, --C or --no-bias, not ${'--user'}, a -- b or x--y`;
  assert.equal(listOptions(message), ['max-iter', 'C', 'no-bias']);
  assert.is(formatMessage(message), '--max-iter 3, --C or --no-bias, not --user, a -- b or x--y');
  assert.is(
    formatMessage(message, upperCase),
    'MAX-ITER 3, C or NO-BIAS, not --user, a -- b or x--y',
  );
});

test('a message without options is a string', () => {
  assert.is(msg`${1} of ${'--two'}, ${undefined}`, '1 of --two, undefined');
});

test('options survive nesting, joining, splitting and editing', () => {
  const joined = joinMessages([msg`in /tmp: ${msg`--tmp`}`, 'plain', msg`--a\nor --b`], '\n');
  const edited = editText(joined, (text) => text.replace('tmp', 'bucket'));
  const lines = splitLines(edited).map((line) => formatMessage(line, upperCase));
  assert.equal(lines, ['in /bucket: TMP', 'plain', 'A', 'or B']);
});

test('equal messages count as repetitions', () => {
  assert.equal(dedupeMessages([msg`--a`, 'b', msg`--a`, 'b']), [msg`--a`, 'b']);
});

test('an error keeps its options on another host, and when its place is added', () => {
  const sent = JSON.stringify(toFault(new SystemError('ERR_CONFIG', msg`remove --cv`)));
  const error = editMessage(fromFault(JSON.parse(sent)), (text) => msg`fold 2: ${text}`);
  assert.is(error.message, 'fold 2: remove --cv');
  applyWording(error, upperCase);
  assert.is(error.message, 'fold 2: remove CV');
  assert.match(error.stack, 'fold 2: remove CV');
});

test('a message that a program has assigned to an error is kept', () => {
  const error = new SystemError('ERR_CONFIG', msg`remove --cv`);
  error.message = 'mine';
  assert.is(toFault(error).message, 'mine');
});

test('a code stays with its message, and an example is omitted whole', () => {
  const coded = withCode(
    'UNKNOWN_CATEGORY',
    msg`1 new value${markExample('"gold"')}: use --drop a`,
  );
  const kept = omitCells(editText(msg`a.csv: ${coded}`, (text) => text.replace('a.csv', 'b.csv')));
  assert.is(formatMessage(coded), '1 new value, such as "gold": use --drop a');
  assert.is(formatMessage(kept), 'b.csv: 1 new value: use --drop a');
  assert.is(findCode(kept), 'UNKNOWN_CATEGORY');
  assert.is(findCode(msg`use --drop a`), undefined);
});

test('a long message keeps its problem and its remedy', () => {
  const text = boundLength(`problem: ${'😀'.repeat(100_000)}: remedy`);
  assert.is(text.length, 4000);
  assert.match(text, /^problem: .* … .*: remedy$/);
  assert.ok(text.isWellFormed());
  assert.is(boundLength('x'.repeat(4000)), 'x'.repeat(4000));
});

test.run();
