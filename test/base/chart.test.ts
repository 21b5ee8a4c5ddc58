// The axes of charts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { renderAxes } from '../../src/base/chart/frame.ts';
import { linearScale } from '../../src/base/chart/scale.ts';

function numbersBelow(to: number): readonly string[] {
  const y = { scale: { ...linearScale({ from: 0, to: 1 }), ticks: [] } };
  const drawn = renderAxes({ x: { scale: linearScale({ from: 0, to }) }, y });
  return Array.from(drawn.matchAll(/class="tick"[^>]*>([^<]*)/g), ([, text]) => text!);
}

test('chart: drops axis labels that would overlap', () => {
  assert.equal(numbersBelow(100), ['0', '20', '40', '60', '80', '100']);
  assert.equal(numbersBelow(1e6), ['0', '400,000', '800,000']);
});

test.run();
