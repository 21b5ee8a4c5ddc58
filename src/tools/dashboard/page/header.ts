// The top of the page: the name of the run, a verdict in plain words, the main numbers, and the command.
import { quoteArgument } from '../../../base/format.ts';
import { getStepUnit } from '../../../models/metrics/progress.ts';
import { listSettings } from '../reading/compare.ts';
import { estimateSecondsLeft } from '../reading/pace.ts';
import type { Run } from '../reading/run.ts';
import { buildVerdict, describeRestart, type Silence, type Verdict } from '../reading/verdict.ts';
import { formatByteSize, formatTimeSpan, fileName, formatInteger } from '../reading/format.ts';
import { h } from '../../../base/page/dom.ts';
import { updateChildren } from './panel.ts';
import type { Sentence } from '../reading/sentence.ts';
import { readIteration, readMaxIter } from '../../../engine/program/progress.ts';

const stateNames: Readonly<Record<Verdict['state'], string>> = {
  loading: 'loading data',
  training: 'running',
  done: 'finished',
  stopped: 'stopped',
  failed: 'failed',
  lost: 'connection lost',
  unfinished: 'unfinished',
};

export const renderSentence = (sentence: Sentence) =>
  sentence.map((part) =>
    typeof part === 'string' ? part : h('em', { class: part.tone }, part.text),
  );

/** `2 of 3` if a host has gone. */
function formatHostCount({ hosts: { length }, changes }: Run): string {
  const { hosts = length } = changes.at(-1) ?? {};
  return hosts < length
    ? `${formatInteger(hosts)} of ${formatInteger(length)}`
    : formatInteger(hosts);
}

/** The main numbers by their names; undefined ones are left out. */
function listKeyNumbers(run: Run): Readonly<Record<string, string | undefined>> {
  const { begin, end, steps, hosts } = run;
  const last = steps.at(-1);
  const maxIter = readMaxIter(last?.values);
  const pass = end?.done?.nIter || readIteration(last?.values);
  const left = end ? undefined : estimateSecondsLeft(run);
  const memory = hosts.reduce((sum, { status }) => sum + (status?.memoryBytes ?? 0), 0);
  const threads = hosts[0]?.status?.workers.length ?? begin?.threads ?? 0;
  const several = hosts.length > 1;
  const policy = end?.done ?? begin;
  // Clocks and staleness are shown only if workers can differ in them.
  const stale = several || policy?.consistency !== 'bsp' ? policy : undefined;
  const all = maxIter === undefined ? '' : ` of ${formatInteger(maxIter)}`;
  return {
    [getStepUnit(begin?.model)]: pass === undefined ? undefined : formatInteger(pass) + all,
    time: formatTimeSpan(run.at),
    left: left === undefined ? undefined : `about ${formatTimeSpan(left)}`,
    clock: stale && last && formatInteger(end?.done?.clocks ?? last.clock),
    hosts: several ? formatHostCount(run) : undefined,
    restarts: run.restarts.count > 0 ? formatInteger(run.restarts.count) : undefined,
    [several ? 'threads per host' : 'threads']: formatInteger(threads),
    consistency: stale && `${stale.consistency}, staleness ${run.staleness ?? stale.staleness}`,
    memory: memory === 0 ? undefined : formatByteSize(memory),
  };
}

const renderDefinitions = (rows: Iterable<readonly [string, string | undefined]>) =>
  [...rows].flatMap(([name, text]) =>
    text === undefined ? [] : [h('div', {}, h('dt', {}, name), h('dd', {}, text))],
  );

const confirmationMs = 1500;

/** Copies a text, and confirms it; if the browser does not allow that, selects the text. */
async function copy(code: HTMLElement, button: HTMLElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    button.textContent = 'Copied';
    setTimeout(() => (button.textContent = 'Copy'), confirmationMs);
  } catch {
    getSelection()?.selectAllChildren(code);
  }
}

/** The command and all settings of a run, ready to be copied. */
function createSettingsView() {
  const code = h('code', {});
  const button = h('button', { type: 'button', class: 'field' }, 'Copy');
  button.addEventListener('click', () => void copy(code, button));
  const line = h('p', { class: 'command' }, code, button);
  const options = h('dl', { class: 'numbers' });
  const all = h('details', {}, h('summary', {}, 'All settings'), options);
  const element = h('div', { class: 'asked' }, line, all);
  return {
    element,
    update(run: Run) {
      const { begin } = run;
      element.hidden = begin === undefined;
      const { command } = begin ?? {};
      line.hidden = command === undefined;
      const words = ['perpetuum', ...(command ?? [])].map((word) => quoteArgument(word, false));
      if (code.textContent !== words.join(' ')) {
        code.replaceChildren(...words.flatMap((word) => [h('span', {}, word), ' ']));
        code.lastChild?.remove();
      }
      updateChildren(options, ...renderDefinitions(listSettings(run)));
    },
  };
}

type Header = {
  readonly element: HTMLElement;
  /** `name`: the run's name, if it is one of several. */
  update(run: Run, silence: Silence | undefined, name?: string): void;
};

export function createHeader(): Header {
  const state = h('p', { class: 'state' });
  const title = h('h1', {});
  const numbers = h('dl', { class: 'numbers' });
  const settingsView = createSettingsView();
  const element = h('header', { class: 'top' }, state, title, numbers, settingsView.element);
  return {
    element,
    update(run, silence, name) {
      const verdict = buildVerdict(run, silence);
      const { begin } = run;
      const what = begin
        ? `${fileName(begin.model)} on ${begin.data.map(fileName).join(', ')}`
        : '';
      const word = h('b', { class: verdict.state }, stateNames[verdict.state]);
      const runName = name === undefined ? [] : [h('b', {}, name)];
      updateChildren(state, ...runName, word, ` ${what}`, h('span', {}, run.trainingSize ?? ''));
      const sentences = [
        verdict.result,
        verdict.progress,
        describeRestart(run),
        verdict.bottleneck,
        verdict.advice,
      ].filter((sentence) => sentence !== undefined);
      updateChildren(
        title,
        ...sentences.map((sentence) => h('span', {}, ...renderSentence(sentence), ' ')),
      );
      updateChildren(numbers, ...renderDefinitions(Object.entries(listKeyNumbers(run))));
      settingsView.update(run);
      document.title = `${stateNames[verdict.state]}: ${what}`;
    },
  };
}
