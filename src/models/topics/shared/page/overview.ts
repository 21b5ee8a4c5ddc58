// Overview of all topics: a map of circles, and a list with the largest topic first. The map is hidden from
// keyboard and screen reader users, who use the list.
import { button, byId, h, setStyles } from '../../../../base/page/dom.ts';
import { sparkline } from './chart.ts';
import {
  chooseCircleLabel,
  formatTopicName,
  formatCount,
  formatPercent,
  topicShare,
  rankTopicWords,
} from './queries.ts';
import { svg } from './svg.ts';
import { mapHeight, type PageData, type PageTopic } from './types.ts';
import { relevanceLambda } from '../relevance.ts';

/** With more topics than this, labels outside the circles are left out: they would overlap. */
const maxLabelledTopics = 40;

/** Screen width below which the list is above the topic, as in style.css. */
export const oneColumnQuery = '(max-width: 60rem)';

export type Overview = { select(topic: number): void };

/** Draws one circle per topic, labelled with a word. */
function drawMap(data: PageData, onSelect: (topic: number) => void): readonly SVGElement[] {
  const circles = data.topics.map((topic, index) => {
    const [x, y, radius] = topic.at;
    const name = formatTopicName(data, topic);
    const label = `${name}: ${formatPercent(topicShare(data, topic))} of all words`;
    const { word, size, isBeside = false } = chooseCircleLabel(data, topic);
    const below = y + radius + size < mapHeight ? y + radius + 0.8 * size : y - radius - 4;
    const textAttributes = {
      x,
      y: isBeside ? below : y + size / 3,
      'text-anchor': 'middle',
      'font-size': size.toFixed(1),
      class: isBeside ? 'beside' : 'in',
    };
    const text =
      isBeside && data.topics.length > maxLabelledTopics ? [] : [svg('text', textAttributes, word)];
    const group = svg(
      'g',
      { class: 'dot' },
      svg('circle', { cx: x, cy: y, r: radius }),
      ...text,
      svg('title', {}, label),
    );
    group.addEventListener('click', () => onSelect(index));
    return group;
  });
  const box = { viewBox: `0 0 1000 ${mapHeight}`, 'aria-hidden': 'true' };
  byId('map').replaceChildren(svg('svg', box, ...circles));
  return circles;
}

function createTopicRow(data: PageData, topic: PageTopic, onSelect: () => void): HTMLElement {
  const share = topicShare(data, topic);
  const largest = topicShare(data, data.topics[0]!);
  const more = rankTopicWords(data, topic, relevanceLambda).slice(3, 9);
  const bar = setStyles(h('span'), { width: `${((100 * share) / largest).toFixed(1)}%` });
  return button(
    { class: 'topic' },
    onSelect,
    h('span', { class: 'name' }, formatTopicName(data, topic)),
    h('span', { class: 'share' }, formatPercent(share)),
    h('span', { class: 'more' }, more.map(({ word }) => word).join(', ')),
    ...(topic.time.length > 1 ? [sparkline(topic)] : []),
    h('span', { class: 'size' }, bar),
  );
}

/** Makes one row reachable by the Tab key; arrow keys reach the others. */
function setTabStop(rows: readonly HTMLElement[], stop: number): void {
  rows.forEach((row, index) => row.setAttribute('tabindex', index === stop ? '0' : '-1'));
}

/** Arrow keys, Home and End move in the list. */
function bindArrowKeys(rows: readonly HTMLElement[]): void {
  byId('topics').addEventListener('keydown', (event) => {
    const at = rows.findIndex((element) => element === document.activeElement);
    const last = rows.length - 1;
    const moves: Readonly<Record<string, number>> = {
      ArrowDown: Math.min(last, at + 1),
      ArrowUp: Math.max(0, at - 1),
      Home: 0,
      End: last,
    };
    const to = moves[event.key];
    if (to === undefined) return;
    event.preventDefault();
    setTabStop(rows, to);
    rows[to]?.focus();
  });
}

/** Scrolls the list to a row. `scrollIntoView` would scroll the page, too, away from its title. */
function scrollToRow(list: HTMLElement, row: HTMLElement | undefined): void {
  if (row === undefined) return;
  const [rowBox, listBox] = [row.getBoundingClientRect(), list.getBoundingClientRect()];
  list.scrollTop +=
    Math.min(0, rowBox.top - listBox.top) + Math.max(0, rowBox.bottom - listBox.bottom);
}

export function createOverview(data: PageData, onSelect: (topic: number) => void): Overview {
  const circles = drawMap(data, onSelect);
  const rows = data.topics.map((topic, index) =>
    createTopicRow(data, topic, () => onSelect(index)),
  );
  byId('topics').replaceChildren(...rows.map((element) => h('li', {}, element)));
  const shown = data.topics.length;
  const allText = `${formatCount(shown)} topics`;
  const subsetText = `The ${formatCount(shown)} largest of ${formatCount(data.topicCount)} topics`;
  byId('count').textContent = shown < data.topicCount ? subsetText : allText;
  bindArrowKeys(rows);
  return {
    select(chosen) {
      circles.forEach((circle, index) => {
        circle.setAttribute('class', index === chosen ? 'dot chosen' : 'dot');
      });
      setTabStop(rows, chosen);
      rows.forEach((element, index) => {
        if (index === chosen) element.setAttribute('aria-current', 'true');
        else element.removeAttribute('aria-current');
      });
      scrollToRow(byId('topics'), rows[chosen]);
    },
  };
}
