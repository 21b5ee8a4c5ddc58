// One topic: its words, its chart over time, its documents, and similar topics.
import { button, byId, h, styled } from '../../../../base/page/dom.ts';
import { peakOf, timeChart } from './chart.ts';
import {
  changedMost,
  nameOf,
  numberText,
  percent,
  periodName,
  shareOf,
  wordsBy,
  type WordBar,
} from './reading.ts';
import type { PageData, PageTopic } from './types.ts';
import { relevanceLambda } from '../relevance.ts';

/** Click handlers for the topics and words in the detail view. */
export type Links = { topic(place: number): void; word(word: string): void };

const wordsShown = 15;

/** A row with a word and two overlaid bars: its count in this topic, and behind it its count in all topics. */
function wordRow({ word, here, all }: WordBar, most: number, links: Links): HTMLElement {
  const part = (name: string, count: number) =>
    styled(h('span', { class: name }), { width: `${((100 * count) / most).toFixed(1)}%` });
  const times = (count: number) => `${numberText(count)} ${count === 1 ? 'time' : 'times'}`;
  const title = `${word}: ${times(here)} in this topic, ${times(all)} in all`;
  const go = button(
    { class: 'word', title: `Where else is “${word}”?` },
    () => links.word(word),
    word,
  );
  return h(
    'li',
    {},
    go,
    h(
      'span',
      { class: 'bars', title, role: 'img', 'aria-label': title },
      part('all', all),
      part('here', here),
    ),
  );
}

/** Lists the words for the current λ. The slider's value is 100 · λ. */
function fillWords(data: PageData, topic: PageTopic, links: Links): void {
  const bars = wordsBy(data, topic, Number((byId('lambda') as HTMLInputElement).value) / 100).slice(
    0,
    wordsShown,
  );
  const most = bars.reduce((high, { all }) => Math.max(high, all), 1);
  byId('words').replaceChildren(...bars.map((bar) => wordRow(bar, most, links)));
}

function fillTime(data: PageData, topic: PageTopic): void {
  const timed = topic.time.length > 1;
  byId('time-part').hidden = !timed;
  byId('time').replaceChildren(...(timed ? [timeChart(data, topic)] : []));
}

function fillDocuments(data: PageData, topic: PageTopic): void {
  const rows: HTMLElement[] = [];
  for (let i = 0; i < topic.documents.length; i += 2) {
    const [name, year, excerpt] = data.documents[topic.documents[i]!]!;
    const share = topic.documents[i + 1]! / 1000;
    const bar = styled(h('span'), { width: `${(100 * share).toFixed(0)}%` });
    const when = year === 0 ? [] : [h('span', { class: 'year' }, String(year))];
    const title = h('span', { class: 'title' }, name, ...when);
    const part = h('span', { class: 'share' }, `${(100 * share).toFixed(0)} %`);
    // The browser detects the direction of the text.
    const text = excerpt === undefined ? [] : [h('p', { dir: 'auto' }, excerpt)];
    rows.push(h('li', {}, title, part, h('span', { class: 'size' }, bar), ...text));
  }
  byId('documents').replaceChildren(...rows);
  byId('documents-part').hidden = rows.length === 0;
}

function fillNear(data: PageData, topic: PageTopic, links: Links): void {
  const chips = topic.near.map((place) => {
    return button({ class: 'chip' }, () => links.topic(place), nameOf(data, data.topics[place]!));
  });
  byId('near').replaceChildren(...chips.map((chip) => h('li', {}, chip)));
  byId('near-part').hidden = chips.length === 0;
}

function factsOf(data: PageData, place: number): string {
  const topic = data.topics[place]!;
  const facts = [
    `${percent(shareOf(data, topic))} of all words`,
    ...(place === 0 ? ['the largest topic'] : []),
  ];
  if (topic.time.length > 1) facts.push(`most in ${periodName(data, peakOf(topic))}`);
  if (place === changedMost(data)) facts.push('changed more than any other');
  return facts.join(' · ');
}

export type Detail = { show(place: number): void };

export function openDetail(data: PageData, links: Links): Detail {
  let shown = data.topics[0]!;
  const slider = byId('lambda') as HTMLInputElement;
  slider.value = String(100 * relevanceLambda);
  slider.addEventListener('input', () => fillWords(data, shown, links));
  addEventListener('resize', () => fillTime(data, shown));
  return {
    show(place) {
      shown = data.topics[place]!;
      byId('name').textContent = nameOf(data, shown);
      byId('facts').textContent = factsOf(data, place);
      fillTime(data, shown);
      fillWords(data, shown, links);
      fillDocuments(data, shown);
      fillNear(data, shown, links);
      byId('number').textContent = `--topic ${shown.id}`;
    },
  };
}
