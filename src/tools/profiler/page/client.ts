// The page's script: one flame graph of all or some threads, and a track over time for each thread.
import { byId, h, setStyles } from '../../../base/page/dom.ts';
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { formatTimeSpan } from '../../dashboard/reading/format.ts';
import type { Track, Tracks } from '../tracks.ts';
import { Axis, Flame, type FlameOptions } from './flame.ts';
import { classifyFrame, kinds, type Kind } from './kinds.ts';
import { mergeStacks, overTime, topOverTime, sumNodeTimes } from './levels.ts';

const profile = JSON.parse(byId('data').textContent ?? '') as Tracks;
const frames = profile.nodeFrames.map((frame) => profile.frames[frame]!);
const getFrame = (node: number): Frame => frames[node]!;

const status = byId('said');
const search = byId('search') as HTMLInputElement;
const thread = byId('thread') as HTMLSelectElement;
const busyOnly = byId('busy') as HTMLInputElement;

const timeText = (us: number) => formatTimeSpan(us / 1e6);
const formatLocation = ([, file, line]: Frame) =>
  file === '' ? '' : `, ${file}${line > 0 ? `:${line}` : ''}`;

const matchesSearch = ([name, file]: Frame) => {
  const query = search.value.trim().toLowerCase();
  if (query === '') return undefined;
  return `${name} ${file}`.toLowerCase().includes(query);
};

const axes = { stacks: new Axis(), time: new Axis() };
let totals: readonly number[] = [];

const graph = (options: Pick<FlameOptions, 'label' | 'axis' | 'describe'>) =>
  new Flame({ ...options, frameOf: getFrame, matchesSearch, said: status });

const stacks = graph({
  label: 'Flame graph',
  axis: axes.stacks,
  describe(node, us) {
    const frame = getFrame(node);
    const share = ((100 * us) / totals[0]!).toFixed(1);
    return `${frame[0]}: ${timeText(us)}, ${share}%${formatLocation(frame)}`;
  },
});

/** Draws the selected threads together, with or without waiting and idle times. */
function drawStacks(): void {
  const chosen = thread.value === '' ? profile.lanes : [profile.lanes[Number(thread.value)]!];
  const hiddenKinds: ReadonlySet<Kind> = new Set(busyOnly.checked ? ['wait', 'idle'] : []);
  totals = sumNodeTimes(profile, chosen, (node) => !hiddenKinds.has(classifyFrame(getFrame(node))));
  stacks.show(mergeStacks(profile, totals));
  axes.stacks.measure(Math.max(1, totals[0]!));
  showMatchShare();
}

/** Shows the share of time spent in frames that match the search. Nested matches count once. */
function showMatchShare(): void {
  if (search.value.trim() === '') {
    status.textContent = `${timeText(totals[0]!)} in total`;
    return;
  }
  const inside = [matchesSearch(frames[0]!) === true];
  let us = 0;
  for (let node = 1; node < frames.length; node++) {
    const parent = inside[profile.parents[node]!]!;
    const isMatch = matchesSearch(frames[node]!) === true;
    if (isMatch && !parent) us += totals[node]!;
    inside.push(parent || isMatch);
  }
  status.textContent = `${timeText(us)} in matching frames, ${((100 * us) / totals[0]!).toFixed(1)}%`;
}

/** A strip with the activity of a thread, which opens to show all of its stacks. */
function renderTrack(track: Track): HTMLElement {
  const flame = graph({
    label: track.name,
    axis: axes.time,
    describe: (node, us) =>
      `${track.name}: ${getFrame(node)[0]} for ${timeText(us)}${formatLocation(getFrame(node))}`,
  });
  const button = h('button', { 'aria-expanded': 'false' }, track.name);
  button.addEventListener('click', () => {
    const opens = button.getAttribute('aria-expanded') !== 'true';
    button.setAttribute('aria-expanded', String(opens));
    flame.show(opens ? overTime(profile, track) : topOverTime(track));
  });
  flame.show(topOverTime(track));
  return h('div', { class: 'lane' }, button, flame.element);
}

const key = Object.entries(kinds).map(([kind, name]) =>
  h('span', {}, setStyles(h('i'), { background: `var(--${kind})` }), name),
);

byId('stacks').append(stacks.element);
byId('lanes').append(...profile.lanes.map(renderTrack));
byId('key').append(...key);
const lasts = profile.lanes.map(({ beganUs, runs }) =>
  runs.reduce((sum, value, i) => (i % 2 === 0 ? sum : sum + value), beganUs),
);
axes.time.measure(Math.max(1, ...lasts));
drawStacks();

thread.addEventListener('change', drawStacks);
busyOnly.addEventListener('change', drawStacks);
search.addEventListener('input', () => {
  axes.stacks.redraw();
  axes.time.redraw();
  showMatchShare();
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
