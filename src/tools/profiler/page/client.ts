// The page's script: one flame graph of all or some threads, and a lane over time for each thread.
import { byId, h, styled } from '../../../base/page/dom.ts';
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { duration } from '../../dashboard/reading/words.ts';
import type { Lane, Lanes } from '../lanes.ts';
import { Axis, Flame, type FlameOptions } from './flame.ts';
import { kindOf, kinds, type Kind } from './kinds.ts';
import { merged, overTime, topOverTime, totalsOf } from './levels.ts';

const all = JSON.parse(byId('data').textContent ?? '') as Lanes;
const frames = all.frameOf.map((frame) => all.frames[frame]!);
const frameOf = (node: number): Frame => frames[node]!;

const said = byId('said');
const search = byId('search') as HTMLInputElement;
const thread = byId('thread') as HTMLSelectElement;
const busyOnly = byId('busy') as HTMLInputElement;

const timeText = (us: number) => duration(us / 1e6);
const placeOf = ([, file, line]: Frame) =>
  file === '' ? '' : `, ${file}${line > 0 ? `:${line}` : ''}`;

const isFound = ([name, file]: Frame) => {
  const wanted = search.value.trim().toLowerCase();
  if (wanted === '') return undefined;
  return `${name} ${file}`.toLowerCase().includes(wanted);
};

const axes = { stacks: new Axis(), time: new Axis() };
let totals: readonly number[] = [];

const graph = (options: Pick<FlameOptions, 'label' | 'axis' | 'describe'>) =>
  new Flame({ ...options, frameOf, isFound, said });

const stacks = graph({
  label: 'All stacks',
  axis: axes.stacks,
  describe(node, us) {
    const frame = frameOf(node);
    const share = ((100 * us) / totals[0]!).toFixed(1);
    return `${frame[0]}: ${timeText(us)}, ${share} %${placeOf(frame)}`;
  },
});

/** Draws the selected threads together, with or without waiting and idle times. */
function drawStacks(): void {
  const chosen = thread.value === '' ? all.lanes : [all.lanes[Number(thread.value)]!];
  const resting: ReadonlySet<Kind> = new Set(busyOnly.checked ? ['wait', 'idle'] : []);
  totals = totalsOf(all, chosen, (node) => !resting.has(kindOf(frameOf(node))));
  stacks.show(merged(all, totals));
  axes.stacks.measure(Math.max(1, totals[0]!));
  sayFound();
}

/** Shows the share of time spent in frames that match the search. Nested matches count once. */
function sayFound(): void {
  if (search.value.trim() === '') {
    said.textContent = `${timeText(totals[0]!)} together`;
    return;
  }
  const inside = [isFound(frames[0]!) === true];
  let us = 0;
  for (let node = 1; node < frames.length; node++) {
    const parent = inside[all.parents[node]!]!;
    const found = isFound(frames[node]!) === true;
    if (found && !parent) us += totals[node]!;
    inside.push(parent || found);
  }
  said.textContent = `${timeText(us)} in matching frames, ${((100 * us) / totals[0]!).toFixed(1)} %`;
}

/** A strip with the activity of a thread, which opens to show all of its stacks. */
function laneOf(lane: Lane): HTMLElement {
  const flame = graph({
    label: lane.name,
    axis: axes.time,
    describe: (node, us) =>
      `${lane.name}: ${frameOf(node)[0]} for ${timeText(us)}${placeOf(frameOf(node))}`,
  });
  const button = h('button', { 'aria-expanded': 'false' }, lane.name);
  button.addEventListener('click', () => {
    const opens = button.getAttribute('aria-expanded') !== 'true';
    button.setAttribute('aria-expanded', String(opens));
    flame.show(opens ? overTime(all, lane) : topOverTime(lane));
  });
  flame.show(topOverTime(lane));
  return h('div', { class: 'lane' }, button, flame.element);
}

const key = Object.entries(kinds).map(([kind, name]) =>
  h('span', {}, styled(h('i'), { background: `var(--${kind})` }), name),
);

byId('stacks').append(stacks.element);
byId('lanes').append(...all.lanes.map(laneOf));
byId('key').append(...key);
const lasts = all.lanes.map(({ beganUs, runs }) =>
  runs.reduce((sum, value, i) => (i % 2 === 0 ? sum : sum + value), beganUs),
);
axes.time.measure(Math.max(1, ...lasts));
drawStacks();

thread.addEventListener('change', drawStacks);
busyOnly.addEventListener('change', drawStacks);
search.addEventListener('input', () => {
  axes.stacks.redraw();
  axes.time.redraw();
  sayFound();
});
byId('whole').addEventListener('click', () => {
  axes.stacks.showAll();
  axes.time.showAll();
});
document.addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target === search) return;
  event.preventDefault();
  search.focus();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
  axes.stacks.redraw();
  axes.time.redraw();
});
