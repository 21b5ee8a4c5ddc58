// The page's script: reads the lines of its runs, embedded or as they arrive, and draws them.
import type { LogLine, PageData } from '../log-line.ts';
import { Run } from '../reading/run.ts';
import type { Silence } from '../reading/verdict.ts';
import { lookOf } from './chart.ts';
import { comparison } from './comparison.ts';
import { byId, h } from '../../../base/page/dom.ts';
import { openHead } from './head.ts';
import type { Panel, Shown } from './panel.ts';
import { lagPanel, memoryPanel, schedulePanel } from './panels/curves.ts';
import { hostsPanel } from './panels/hosts.ts';
import { kernelsPanel, rowsPanel, stalenessPanel, trafficPanel } from './panels/lists.ts';
import { messagesPanel } from './panels/messages.ts';
import { objectivePanel } from './panels/objective.ts';

const drawEveryMs = 250;

const data = JSON.parse(byId('data').textContent ?? '') as PageData;
let shown: readonly Shown[] = data.runs.map(({ name, lines }) => ({ name, run: Run.of(lines) }));
let over: Silence | undefined = data.live ? undefined : 'unfinished';
/** Index of the run whose panels are shown. */
let chosen = 0;
const several = shown.length > 1;

const head = openHead();
const objective = objectivePanel(draw);
const hosts = hostsPanel(draw);
const messages = messagesPanel();
const others = [
  lagPanel(),
  stalenessPanel(),
  schedulePanel(),
  trafficPanel(),
  rowsPanel(),
  kernelsPanel(),
  memoryPanel(),
];

const elementOf = ({ element }: Panel) => element;
const choose = (place: number) => {
  chosen = place;
  draw();
};
const lead = h('div', { class: 'lead' }, objective.element, ...(several ? [] : [hosts.element]));
byId('page').replaceChildren(
  ...(several ? [comparison(shown, choose), lead, head.element] : [head.element, lead]),
  h(
    'div',
    { class: 'panels' },
    ...(several ? [hosts] : []).map(elementOf),
    ...others.map(elementOf),
  ),
  messages.element,
);

function draw(): void {
  const { name, run } = shown[chosen]!;
  head.update(run, over, several ? name : undefined);
  const inkOf = (place: number) => (several ? lookOf(place) : 'accent');
  objective.element.hidden = !objective.update(shown, inkOf);
  for (const panel of [hosts, ...others, messages]) panel.element.hidden = !panel.update(run);
}

let waiting = false;
function drawSoon(): void {
  if (waiting) return;
  waiting = true;
  setTimeout(() => {
    waiting = false;
    draw();
  }, drawEveryMs);
}

/** Receives lines of a live run; the first message has all earlier ones. */
function listen(): void {
  const source = new EventSource(location.pathname.replace(/\/?$/, '/events'));
  source.addEventListener('open', () => {
    shown = [{ name: shown[0]!.name, run: new Run() }];
    over = undefined;
  });
  source.addEventListener('message', ({ data: text }: MessageEvent<string>) => {
    const { run } = shown[0]!;
    for (const line of JSON.parse(text) as LogLine[]) run.add(line);
    if (run.end) source.close();
    drawSoon();
  });
  source.addEventListener('error', () => {
    over = 'lost';
    drawSoon();
  });
}

draw();
if (data.live) listen();
