// The page's script: one flame graph of all or some threads, and a track over time for each thread.
import { maxBy } from '../../../base/lists.ts';
import { byId, h, setStyles } from '../../../base/page/dom.ts';
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { formatTimeSpan } from '../../dashboard/reading/format.ts';
import { Axis, Flame, type FlameOptions } from './flame.ts';
import { foldLibrary } from './fold.ts';
import { classifyFrame, kinds, type Kind } from './kinds.ts';
import { mergeStacks, overTime, topOverTime, sumNodeTimes } from './levels.ts';
import { renderRuler } from './ruler.ts';
import { describeMatches, includesQuery, matchesFrame, type ProfileData } from './search.ts';

const unfolded = JSON.parse(byId('data').textContent ?? '') as ProfileData;
const folded = foldLibrary(unfolded);
let profile = folded;
const getFrame = (node: number): Frame => profile.frames[profile.nodeFrames[node]!]!;

const status = byId('said');
const search = byId('search') as HTMLInputElement;
const thread = byId('thread') as HTMLSelectElement;
const busyOnly = byId('busy') as HTMLInputElement;
const folds = byId('fold') as HTMLInputElement;

const timeText = (us: number) => formatTimeSpan(us / 1e6);
const formatLocation = ([, file, line]: Frame) =>
  file === '' ? '' : `, ${file}${line > 0 ? `:${line}` : ''}`;

const matchesSearch = (frame: Frame) =>
  search.value.trim() === '' ? undefined : matchesFrame(frame, search.value);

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
  showMatches();
}

/** Shows the time of what matches the search, and marks it in the table of kernels. */
function showMatches(): void {
  const query = search.value.trim();
  status.textContent =
    query === ''
      ? `${timeText(totals[0]!)} in total`
      : describeMatches({ ...profile, kernels: unfolded.kernels }, totals, query);
  for (const name of document.querySelectorAll('[aria-label="Kernels"] tbody th'))
    name.classList.toggle('found', query !== '' && includesQuery(name.textContent, query));
}

/** A strip with the activity of a thread, which opens to show all of its stacks. */
function createLane(name: string, index: number) {
  const flame = graph({
    label: name,
    axis: axes.time,
    describe: (node, us) =>
      `${name}: ${getFrame(node)[0]} for ${timeText(us)}${formatLocation(getFrame(node))}`,
  });
  const button = h('button', { 'aria-expanded': 'false' }, name);
  let isOpen = false;
  const draw = () => {
    const track = profile.lanes[index]!;
    flame.show(isOpen ? overTime(profile, track) : topOverTime(track));
  };
  button.addEventListener('click', () => {
    isOpen = !isOpen;
    button.setAttribute('aria-expanded', String(isOpen));
    draw();
  });
  return { element: h('div', { class: 'lane' }, button, flame.element), draw };
}

const lanes = profile.lanes.map(({ name }, index) => createLane(name, index));

function drawAll(): void {
  profile = folds.checked ? folded : unfolded;
  lanes.forEach((lane) => lane.draw());
  drawStacks();
}

const key = Object.entries(kinds).map(([kind, name]) =>
  h('span', {}, setStyles(h('i'), { background: `var(--${kind})` }), name),
);

byId('stacks').append(stacks.element);
const ruler = h('div', { class: 'lane axis' }, h('span', {}, 'time'), renderRuler(axes.time));
byId('lanes').append(ruler, ...lanes.map((lane) => lane.element));
byId('key').append(...key);
const lasts = profile.lanes.map(({ beganUs, runs }) =>
  runs.reduce((sum, value, i) => (i % 2 === 0 ? sum : sum + value), beganUs),
);
axes.time.measure(Math.max(1, maxBy(lasts)));
drawAll();

folds.addEventListener('change', drawAll);
thread.addEventListener('change', drawStacks);
busyOnly.addEventListener('change', drawStacks);
search.addEventListener('input', () => {
  axes.stacks.redraw();
  axes.time.redraw();
  showMatches();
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
