// One topic: its words, its chart over time, its documents, and similar topics.
import { button, byId, h, setStyles } from '../../../../base/page/dom.ts';
import { findPeakPeriod, timeChart } from './chart.ts';
import {
  findMostChangedTopic,
  formatTopicName,
  formatCount,
  formatPercent,
  formatPeriod,
  topicShare,
  rankTopicWords,
  type WordBar,
} from './queries.ts';
import type { PageData, PageTopic } from './types.ts';
import { relevanceLambda } from '../relevance.ts';

/** Click handlers for the topics and words in the detail view. */
export type Links = { topic(index: number): void; word(word: string): void };

const wordsShown = 15;

/** A row with a word and two overlaid bars: its count in this topic, and behind it its count in all topics. */
function wordRow({ word, inTopic, total }: WordBar, max: number, links: Links): HTMLElement {
  const bar = (name: string, count: number) =>
    setStyles(h('span', { class: name }), { width: `${((100 * count) / max).toFixed(1)}%` });
  const times = (count: number) => `${formatCount(count)} ${count === 1 ? 'time' : 'times'}`;
  const title = `${word}: ${times(inTopic)} in this topic, ${times(total)} in the corpus`;
  const wordButton = button(
    { class: 'word', title: `Show other topics with “${word}”` },
    () => links.word(word),
    word,
  );
  return h(
    'li',
    {},
    wordButton,
    h(
      'span',
      { class: 'bars', title, role: 'img', 'aria-label': title },
      bar('all', total),
      bar('here', inTopic),
    ),
  );
}

/** Lists the words for the current λ. The slider's value is 100 · λ. */
function renderWords(data: PageData, topic: PageTopic, links: Links): void {
  const bars = rankTopicWords(
    data,
    topic,
    Number((byId('lambda') as HTMLInputElement).value) / 100,
  ).slice(0, wordsShown);
  const max = bars.reduce((largest, { total }) => Math.max(largest, total), 1);
  byId('words').replaceChildren(...bars.map((bar) => wordRow(bar, max, links)));
}

function renderTime(data: PageData, topic: PageTopic): void {
  const hasTime = topic.time.length > 1;
  byId('time-part').hidden = !hasTime;
  byId('time').replaceChildren(...(hasTime ? [timeChart(data, topic)] : []));
}

function renderDocuments(data: PageData, topic: PageTopic): void {
  const rows: HTMLElement[] = [];
  for (let i = 0; i < topic.documents.length; i += 2) {
    const [name, year, excerpt] = data.documents[topic.documents[i]!]!;
    const share = topic.documents[i + 1]! / 1000;
    const bar = setStyles(h('span'), { width: `${(100 * share).toFixed(0)}%` });
    const when = year === 0 ? [] : [h('span', { class: 'year' }, String(year))];
    const title = h('span', { class: 'title' }, name, ...when);
    const shareLabel = h('span', { class: 'share' }, `${(100 * share).toFixed(0)}%`);
    // The browser detects the direction of the text.
    const text = excerpt === undefined ? [] : [h('p', { dir: 'auto' }, excerpt)];
    rows.push(h('li', {}, title, shareLabel, h('span', { class: 'size' }, bar), ...text));
  }
  byId('documents').replaceChildren(...rows);
  byId('documents-part').hidden = rows.length === 0;
}

function renderSimilarTopics(data: PageData, topic: PageTopic, links: Links): void {
  const chips = topic.near.map((index) => {
    return button(
      { class: 'chip' },
      () => links.topic(index),
      formatTopicName(data, data.topics[index]!),
    );
  });
  byId('near').replaceChildren(...chips.map((chip) => h('li', {}, chip)));
  byId('near-part').hidden = chips.length === 0;
}

function formatTopicSummary(data: PageData, index: number): string {
  const topic = data.topics[index]!;
  const facts = [
    `${formatPercent(topicShare(data, topic))} of all words`,
    ...(index === 0 ? ['the largest topic'] : []),
  ];
  if (topic.time.length > 1) facts.push(`peaks in ${formatPeriod(data, findPeakPeriod(topic))}`);
  if (index === findMostChangedTopic(data)) facts.push('largest change over time');
  return facts.join(' · ');
}

export type DetailView = { show(index: number): void };

export function createDetailView(data: PageData, links: Links): DetailView {
  let shown = data.topics[0]!;
  const slider = byId('lambda') as HTMLInputElement;
  slider.value = String(100 * relevanceLambda);
  slider.addEventListener('input', () => renderWords(data, shown, links));
  addEventListener('resize', () => renderTime(data, shown));
  return {
    show(index) {
      shown = data.topics[index]!;
      byId('name').textContent = formatTopicName(data, shown);
      byId('facts').textContent = formatTopicSummary(data, index);
      renderTime(data, shown);
      renderWords(data, shown, links);
      renderDocuments(data, shown);
      renderSimilarTopics(data, shown, links);
      byId('number').textContent = `--topic ${shown.id}`;
    },
  };
}
