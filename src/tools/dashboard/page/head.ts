// The top of the page: the name of the run, a verdict in plain words, the main numbers, and the command.
import { quoted } from '../../../base/format.ts';
import type { BeginLine } from '../log-line.ts';
import { settingsOf } from '../reading/compare.ts';
import { leftOf } from '../reading/pace.ts';
import type { Run } from '../reading/run.ts';
import { verdictOf, type Silence, type Verdict } from '../reading/verdict.ts';
import { bytes, duration, fileName, whole } from '../reading/words.ts';
import { h } from '../../../base/page/dom.ts';
import { fill } from './panel.ts';
import type { Sentence } from '../reading/sentence.ts';

const stateNames: Readonly<Record<Verdict['state'], string>> = {
  loading: 'reading data',
  training: 'running',
  done: 'finished',
  stopped: 'stopped',
  failed: 'failed',
  lost: 'connection lost',
  unfinished: 'no end',
};

export const written = (sentence: Sentence) =>
  sentence.map((part) =>
    typeof part === 'string' ? part : h('em', { class: part.tone }, part.text),
  );

/** The main numbers by their names; undefined ones are left out. */
function numbersOf(run: Run): Readonly<Record<string, string | undefined>> {
  const { begin, end, steps, hosts } = run;
  const last = steps.at(-1);
  const { passes } = last?.values ?? {};
  const pass = end?.done?.passes || last?.values['pass'];
  const left = end ? undefined : leftOf(run);
  const memory = hosts.reduce((sum, { status }) => sum + (status?.memoryBytes ?? 0), 0);
  const threads = hosts[0]?.status?.workers.length ?? begin?.threads ?? 0;
  const several = hosts.length > 1;
  const policy = end?.done ?? begin;
  // Clocks and staleness are shown only if workers can differ in them.
  const stale = several || policy?.consistency !== 'bsp' ? policy : undefined;
  const all = passes === undefined ? '' : ` of ${whole(passes)}`;
  return {
    pass: pass === undefined ? undefined : whole(pass) + all,
    time: duration(run.at),
    left: left === undefined ? undefined : `about ${duration(left)}`,
    clock: stale && last && whole(end?.done?.clocks ?? last.clock),
    hosts: several ? whole(hosts.length) : undefined,
    [several ? 'threads each' : 'threads']: whole(threads),
    consistency: stale && `${stale.consistency}, staleness ${stale.staleness}`,
    memory: memory === 0 ? undefined : bytes(memory),
  };
}

const namedTexts = (rows: Iterable<readonly [string, string | undefined]>) =>
  [...rows].flatMap(([name, text]) =>
    text === undefined ? [] : [h('div', {}, h('dt', {}, name), h('dd', {}, text))],
  );

const saidMs = 1500;

/** Copies a text, and confirms it; if the browser does not allow that, selects the text. */
async function copy(code: HTMLElement, button: HTMLElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    button.textContent = 'Copied';
    setTimeout(() => (button.textContent = 'Copy'), saidMs);
  } catch {
    getSelection()?.selectAllChildren(code);
  }
}

/** The command and all settings of a run, ready to be copied. */
function askedFor() {
  const code = h('code', {});
  const button = h('button', { type: 'button', class: 'field' }, 'Copy');
  button.addEventListener('click', () => void copy(code, button));
  const line = h('p', { class: 'command' }, code, button);
  const options = h('dl', { class: 'numbers' });
  const all = h('details', {}, h('summary', {}, 'All settings'), options);
  const element = h('div', { class: 'asked' }, line, all);
  return {
    element,
    update(begin: BeginLine | undefined) {
      element.hidden = begin === undefined;
      const { command } = begin ?? {};
      line.hidden = command === undefined;
      const words = ['perpetuum', ...(command ?? [])].map((word) => quoted(word, false));
      if (code.textContent !== words.join(' ')) {
        code.replaceChildren(...words.flatMap((word) => [h('span', {}, word), ' ']));
        code.lastChild?.remove();
      }
      fill(options, ...namedTexts(settingsOf(begin)));
    },
  };
}

type Head = {
  readonly element: HTMLElement;
  /** `name`: the run's name, if it is one of several. */
  update(run: Run, over: Silence | undefined, name?: string): void;
};

export function openHead(): Head {
  const state = h('p', { class: 'state' });
  const title = h('h1', {});
  const numbers = h('dl', { class: 'numbers' });
  const asked = askedFor();
  const element = h('header', { class: 'top' }, state, title, numbers, asked.element);
  return {
    element,
    update(run, over, name) {
      const verdict = verdictOf(run, over);
      const { begin } = run;
      const what = begin
        ? `${fileName(begin.model)} on ${begin.data.map(fileName).join(', ')}`
        : '';
      const word = h('b', { class: verdict.state }, stateNames[verdict.state]);
      const own = name === undefined ? [] : [h('b', {}, name)];
      fill(state, ...own, word, ` ${what}`, h('span', {}, run.trainingSize ?? ''));
      const sentences = [verdict.result, verdict.progress, verdict.hindrance].filter(
        (one) => one !== undefined,
      );
      fill(title, ...sentences.map((one) => h('span', {}, ...written(one), ' ')));
      fill(numbers, ...namedTexts(Object.entries(numbersOf(run))));
      asked.update(begin);
      document.title = `${stateNames[verdict.state]}: ${what}`;
    },
  };
}
