// The page's script: reads the lines of its runs, embedded or as they arrive, and draws them.
import type { LogLine, PageData } from '../log-line.ts';
import { Run } from '../reading/run.ts';
import type { Silence } from '../reading/verdict.ts';
import { runLineStyle } from './chart.ts';
import { renderComparison } from './comparison.ts';
import { byId, h } from '../../../base/page/dom.ts';
import { createHeader } from './header.ts';
import type { Panel, NamedRun } from './panel.ts';
import { lagPanel, memoryPanel, overfittingPanel, schedulePanel } from './panels/curves.ts';
import { hostsPanel } from './panels/hosts.ts';
import { kernelsPanel, rowsPanel, stalenessPanel, trafficPanel } from './panels/lists.ts';
import { messagesPanel } from './panels/messages.ts';
import { objectivePanel } from './panels/objective.ts';

const drawEveryMs = 250;

const data = JSON.parse(byId('data').textContent ?? '') as PageData;
let runs: readonly NamedRun[] = data.runs.map(({ name, lines }) => ({ name, run: Run.of(lines) }));
let silence: Silence | undefined = data.live ? undefined : 'unfinished';
/** Index of the run whose panels are shown. */
let chosen = 0;
const several = runs.length > 1;

const head = createHeader();
const objective = objectivePanel(draw);
const hosts = hostsPanel(draw);
const messages = messagesPanel();
const others = [
  overfittingPanel(),
  lagPanel(),
  stalenessPanel(),
  schedulePanel(),
  trafficPanel(),
  rowsPanel(),
  kernelsPanel(),
  memoryPanel(),
];

const toElement = ({ element }: Panel) => element;
const choose = (index: number) => {
  chosen = index;
  draw();
};
const lead = h('div', { class: 'lead' }, objective.element, ...(several ? [] : [hosts.element]));
byId('page').replaceChildren(
  ...(several ? [renderComparison(runs, choose), lead, head.element] : [head.element, lead]),
  h(
    'div',
    { class: 'panels' },
    ...(several ? [hosts] : []).map(toElement),
    ...others.map(toElement),
  ),
  messages.element,
);

function draw(): void {
  const { name, run } = runs[chosen]!;
  head.update(run, silence, several ? name : undefined);
  const runInk = (index: number) => (several ? runLineStyle(index) : 'accent');
  objective.element.hidden = !objective.update(runs, runInk);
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
    runs = [{ name: runs[0]!.name, run: new Run() }];
    silence = undefined;
  });
  source.addEventListener('message', ({ data: text }: MessageEvent<string>) => {
    const { run } = runs[0]!;
    for (const line of JSON.parse(text) as LogLine[]) run.add(line);
    if (run.end) source.close();
    drawSoon();
  });
  source.addEventListener('error', () => {
    silence = 'lost';
    drawSoon();
  });
}

draw();
if (data.live) listen();
