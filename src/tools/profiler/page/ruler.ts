// The time axis of the threads' tracks. It follows their zoom.
import { linearScale } from '../../../base/chart/scale.ts';
import { h, setStyles } from '../../../base/page/dom.ts';
import type { Axis } from './flame.ts';

/** Room for a label, in pixels. */
const labelPixels = 90;

/** `axis` is in microseconds. */
export function renderRuler(axis: Axis): HTMLElement {
  const ruler = h('div', { class: 'ruler' });
  const draw = () => {
    const width = ruler.clientWidth;
    const [from, to] = [axis.from / 1e6, axis.to / 1e6];
    const scale = linearScale({ from, to, ticks: Math.max(2, width / labelPixels) });
    const labels = scale.ticks.flatMap(({ position, text }) => {
      const left = (width * (scale.from + position * (scale.to - scale.from) - from)) / (to - from);
      const fits = left > -0.5 && left < width - labelPixels / 2;
      return fits ? [setStyles(h('span', {}, `${text}\u00a0s`), { left: `${left}px` })] : [];
    });
    ruler.replaceChildren(...labels);
  };
  axis.follow(draw);
  new ResizeObserver(draw).observe(ruler);
  return ruler;
}
