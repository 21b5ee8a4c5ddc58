// Searches topics by words that begin with, or else contain, the typed text.
import { button, byId, h } from '../../../../base/page/dom.ts';
import { formatTopicName, formatCount } from './queries.ts';
import type { PageData } from './types.ts';

const wordsShown = 6;

function findMatches({ words }: PageData, typed: string): PageData['words'] {
  const rank = (word: string) => {
    if (word === typed) return 0;
    if (word.startsWith(typed)) return 1;
    return word.includes(typed) ? 2 : 3;
  };
  return words
    .map((entry) => ({ entry, rank: rank(entry[0].toLowerCase()) }))
    .filter((match) => match.rank < 3)
    .sort((a, b) => a.rank - b.rank || b.entry[1] - a.entry[1])
    .slice(0, wordsShown)
    .map(({ entry }) => entry);
}

function renderResult(
  data: PageData,
  [word, total, ...topicShares]: PageData['words'][0],
  onSelect: (topic: number) => void,
): HTMLElement {
  const chips: HTMLElement[] = [];
  for (let i = 0; i < topicShares.length; i += 2) {
    const index = topicShares[i]!;
    const share = h('b', {}, `${topicShares[i + 1]}%`);
    const name = formatTopicName(data, data.topics[index]!);
    chips.push(button({ class: 'chip' }, () => onSelect(index), share, ` ${name}`));
  }
  const times = `${formatCount(total)} ${total === 1 ? 'time' : 'times'}`;
  const none = chips.length === 0 ? ', spread over many topics' : '';
  const head = h('p', {}, h('b', {}, word), ` ${times}${none}`);
  return h('li', {}, head, h('div', { class: 'chips' }, ...chips));
}

export type Search = { find(word: string): void };

export function createSearch(data: PageData, onSelect: (topic: number) => void): Search {
  const [input, resultList] = [byId('search') as HTMLInputElement, byId('found')];
  const draw = () => {
    const typed = input.value.trim().toLowerCase();
    const rows = typed === '' ? [] : findMatches(data, typed);
    resultList.hidden = typed === '';
    const nothing = `No topic contains “${input.value.trim()}”.`;
    const list = h('ul', {}, ...rows.map((entry) => renderResult(data, entry, onSelect)));
    resultList.replaceChildren(rows.length > 0 ? list : h('p', {}, nothing));
  };
  input.addEventListener('input', draw);
  document.addEventListener('keydown', (event) => {
    if (event.key === '/' && document.activeElement !== input) {
      event.preventDefault();
      input.focus();
    } else if (event.key === 'Escape') {
      input.value = '';
      draw();
    }
  });
  return {
    find(word) {
      input.value = word;
      draw();
      input.focus();
      input.scrollIntoView({ block: 'center' });
    },
  };
}
