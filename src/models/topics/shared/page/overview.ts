// Overview of all topics: a map of circles, and a list with the largest topic first. The map is hidden from
// keyboard and screen reader users, who use the list.
import { button, byId, h, styled } from '../../../../base/page/dom.ts';
import { sparkline } from './chart.ts';
import { circleName, nameOf, numberText, percent, shareOf, wordsBy } from './reading.ts';
import { svg } from './svg.ts';
import { mapHeight, type PageData, type PageTopic } from './types.ts';
import { relevanceLambda } from '../relevance.ts';

/** With more topics than this, labels outside the circles are left out: they would overlap. */
const namedMax = 40;

/** Screen width below which the list is above the topic, as in style.css. */
export const oneColumn = '(max-width: 60rem)';

export type Overview = { select(topic: number): void };

/** Draws one circle per topic, labelled with a word. */
function drawMap(data: PageData, choose: (topic: number) => void): readonly SVGElement[] {
  const circles = data.topics.map((topic, place) => {
    const [x, y, radius] = topic.at;
    const name = nameOf(data, topic);
    const label = `${name}: ${percent(shareOf(data, topic))} of all words`;
    const { word, size, isBeside = false } = circleName(data, topic);
    const below = y + radius + size < mapHeight ? y + radius + 0.8 * size : y - radius - 4;
    const at = {
      x,
      y: isBeside ? below : y + size / 3,
      'text-anchor': 'middle',
      'font-size': size.toFixed(1),
      class: isBeside ? 'beside' : 'in',
    };
    const text = isBeside && data.topics.length > namedMax ? [] : [svg('text', at, word)];
    const group = svg(
      'g',
      { class: 'dot' },
      svg('circle', { cx: x, cy: y, r: radius }),
      ...text,
      svg('title', {}, label),
    );
    group.addEventListener('click', () => choose(place));
    return group;
  });
  const box = { viewBox: `0 0 1000 ${mapHeight}`, 'aria-hidden': 'true' };
  byId('map').replaceChildren(svg('svg', box, ...circles));
  return circles;
}

function rowOf(data: PageData, topic: PageTopic, choose: () => void): HTMLElement {
  const share = shareOf(data, topic);
  const largest = shareOf(data, data.topics[0]!);
  const more = wordsBy(data, topic, relevanceLambda).slice(3, 9);
  const bar = styled(h('span'), { width: `${((100 * share) / largest).toFixed(1)}%` });
  return button(
    { class: 'topic' },
    choose,
    h('span', { class: 'name' }, nameOf(data, topic)),
    h('span', { class: 'share' }, percent(share)),
    h('span', { class: 'more' }, more.map(({ word }) => word).join(', ')),
    ...(topic.time.length > 1 ? [sparkline(topic)] : []),
    h('span', { class: 'size' }, bar),
  );
}

/** Makes one row reachable by the Tab key; arrow keys reach the others. */
function stopAt(rows: readonly HTMLElement[], stop: number): void {
  rows.forEach((row, place) => row.setAttribute('tabindex', place === stop ? '0' : '-1'));
}

/** Arrow keys, Home and End move in the list. */
function onArrows(rows: readonly HTMLElement[]): void {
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
    stopAt(rows, to);
    rows[to]?.focus();
  });
}

/** Scrolls the list to a row. `scrollIntoView` would scroll the page, too, away from its title. */
function showRow(list: HTMLElement, row: HTMLElement | undefined): void {
  if (row === undefined) return;
  const [own, around] = [row.getBoundingClientRect(), list.getBoundingClientRect()];
  list.scrollTop += Math.min(0, own.top - around.top) + Math.max(0, own.bottom - around.bottom);
}

export function openOverview(data: PageData, choose: (topic: number) => void): Overview {
  const circles = drawMap(data, choose);
  const rows = data.topics.map((topic, place) => rowOf(data, topic, () => choose(place)));
  byId('topics').replaceChildren(...rows.map((element) => h('li', {}, element)));
  const shown = data.topics.length;
  const all = `${numberText(shown)} topics`;
  const some = `The ${numberText(shown)} largest of ${numberText(data.topicCount)} topics`;
  byId('count').textContent = shown < data.topicCount ? some : all;
  onArrows(rows);
  return {
    select(chosen) {
      circles.forEach((circle, place) => {
        circle.setAttribute('class', place === chosen ? 'dot chosen' : 'dot');
      });
      stopAt(rows, chosen);
      rows.forEach((element, place) => {
        if (place === chosen) element.setAttribute('aria-current', 'true');
        else element.removeAttribute('aria-current');
      });
      showRow(byId('topics'), rows[chosen]);
    },
  };
}
