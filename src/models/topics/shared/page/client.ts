// The page's script: reads the embedded data, draws it, and handles clicks. The URL hash names the
// selected topic, so that back, forward and links work.
import { byId } from '../../../../base/page/dom.ts';
import { openDetail } from './detail.ts';
import { oneColumn, openOverview } from './overview.ts';
import { changedMost } from './reading.ts';
import { openSearch } from './search.ts';
import type { PageData } from './types.ts';

const data = JSON.parse(byId('data').textContent ?? '') as PageData;
const hashOf = (place: number) => `#topic-${data.topics[place]!.id}`;

const first = changedMost(data) ?? 0;

/** The topic that the URL hash names; by default the one that changed most, or the largest. */
function addressed(): number {
  const { hash } = location;
  const found = data.topics.findIndex((_, place) => hashOf(place) === hash);
  return found < 0 ? first : found;
}

function choose(place: number): void {
  if (location.hash !== hashOf(place)) location.hash = hashOf(place);
  else show();
  // Scroll to the topic: on a narrow screen it is below the list, and on a wide one its heading may be out of view.
  if (matchMedia(oneColumn).matches) byId('topic').scrollIntoView({ block: 'start' });
  else byId('name').scrollIntoView({ block: 'nearest' });
}

const overview = openOverview(data, choose);
const search = openSearch(data, choose);
const detail = openDetail(data, { topic: choose, word: (word) => search.find(word) });

function show(): void {
  const place = addressed();
  overview.select(place);
  detail.show(place);
}

addEventListener('hashchange', show);
show();
