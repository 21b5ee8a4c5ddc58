// The terminal progress display: its content at each width, and its stable position.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Renderer } from '../../../src/apps/cli/render.ts';
import { sparkline, TerminalBlock } from '../../../src/tools/dashboard/terminal-block.ts';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { TerminalScreen } from '../../helpers/screen.ts';
import { createLogLines } from '../../helpers/watched.ts';

/** Two hosts, of which the second is slow; 25 passes. */
const lines = createLogLines({ clockMs: [20, 80], staleness: 2, clocks: 250 });
const half = lines.slice(0, lines.length / 2);
const plain = (text: string) => text.replaceAll(/\p{Cc}\[\d+m/gu, '');

function createBlock(told: readonly LogLine[]): TerminalBlock {
  const block = new TerminalBlock();
  for (const line of told) block.line(line);
  return block;
}

test('progress display: shows progress, loss, speed and the straggler', () => {
  const seconds = half.at(-1)?.at ?? 0;
  const [first = '', second = '', third = ''] = createBlock(half).lines({
    width: 110,
    color: false,
    seconds,
  });
  assert.match(
    first,
    /^mlr {2}━{15,25}─{15,25} {2}epoch 1\d\/25 {2}\d+\.\d\u00a0s, \d+\.\d\u00a0s left$/,
  );
  assert.match(second, /^loss 0\.3\d+ {2}█[▁-█]+ {2}\d\.\d epochs\/s$/);
  assert.match(third, /^staleness 0\.60 of 2 {2}host 1 is a straggler: host 0 waits for it \d\d% /);
});

test('progress display: the rate counts only epochs since the last restart', () => {
  const { at } = half.at(-1);
  const again = {
    kind: 'restart',
    rank: 0,
    restart: 1,
    restartsMax: 3,
    hosts: 2,
    text: '',
  } as const;
  const passes = [3, 4].map((pass, i): LogLine => {
    const values = { pass, passes: 25, loss: 0.4 };
    return { at: at + 1 + i, kind: 'progress', rank: 0, clock: 10 * pass, values };
  });
  const shown = createBlock([...half, { at, ...again }, ...passes]).lines({
    width: 110,
    color: false,
    seconds: at + 2,
  });
  assert.match(shown.join('\n'), /epoch {2}4\/25.* 21\.0\u00a0s left\n.* 1 epochs\/s/);
});

test('terminal: the rate and the time left hold if reports arrive in bursts', () => {
  const start = half.at(-1).at;
  const passes = Array.from({ length: 400 }, (_, i): LogLine => {
    const values = { pass: 20 + i, passes: 1620, loss: 0.4 };
    const at = start + 1 + Math.floor(i / 20) + (i % 20) / 1000;
    return { at, kind: 'progress', rank: 0, clock: 200 + 10 * i, values };
  });
  const shown = createBlock([...half, ...passes]).lines({
    width: 110,
    color: false,
    seconds: start + 21,
  });
  // 20 epochs a second, and 1,200 to go.
  assert.match(shown.join('\n'), / (1\smin|5\d)[^\n]* left\n.* 2[\d.]+ epochs\/s/);
});

test('progress display: fits any width, and has the same text with or without color', () => {
  const block = createBlock(half);
  let before = 0;
  for (let width = 20; width <= 200; width++) {
    const shown = block.lines({ width, color: false, seconds: 9 });
    assert.ok(
      shown.every((line) => line.length <= width),
      `${width}: ${shown.join('\n')}`,
    );
    const tinted = block.lines({ width, color: true, seconds: 9 });
    assert.equal(tinted.map(plain), shown);
    const said = shown.join('').replaceAll(/[─━▁-█ ]/g, '').length;
    if (width >= 40) assert.ok(said >= before, `${width}: ${shown.join('\n')}`);
    before = said;
  }
  const narrow = block.lines({ width: 39, color: false, seconds: 9 }).join('\n');
  assert.match(narrow, /epoch 1\d\/25.*left\nloss .*\nstaleness .* host 1 is slow/);
});

test('sparkline: uses a log scale, and handles constant and negative values', () => {
  assert.is(sparkline([1000, 100, 10, 1], 9), '█▆▃▁');
  assert.is(sparkline([-4, -2, 0], 9), '▁▅█');
  assert.is(sparkline([3, 3], 9), '▁▁');
  assert.is(
    sparkline(
      Array.from({ length: 900 }, (_, i) => 2 ** -i),
      8,
    ),
    '█▇▆▅▄▃▂▁',
  );
});

test('progress display: stays below program output and is erased at the end', () => {
  let [text, nowMs] = ['', 0];
  const renderer = new Renderer(
    {
      terminal: true,
      color: true,
      columns: () => 80,
      nowMs: () => nowMs,
      out: () => undefined,
      err: (written) => (text += written),
    },
    { json: false, details: false, quiet: false, verbose: false, noColor: false },
  );
  const block = new TerminalBlock();
  renderer.follow(block);
  const printed: string[] = [];
  const renderScreen = () => {
    const screen = new TerminalScreen(80);
    screen.write(text);
    return screen.text.split('\n');
  };
  for (const line of lines) {
    block.line(line);
    nowMs = 1000 * line.at;
    if (line.kind !== 'status') continue;
    renderer.show(line);
    if (Math.round(nowMs) % 3 > 0) continue;
    printed.push(`[worker 0] ${printed.length}`);
    renderer.show({ kind: 'log', thread: 0, line: `${printed.length - 1}` });
    const shown = renderScreen();
    assert.equal(shown.slice(0, printed.length), printed);
    assert.ok(shown.length <= printed.length + 3, shown.join('\n'));
  }
  assert.ok(printed.length > 5, `${printed.length} lines`);
  renderer.remark({ code: 'ERR_ABORTED', message: 'stopped' });
  assert.equal(renderScreen(), [...printed, 'perpetuum: ERR_ABORTED stopped']);
});

test.run();
