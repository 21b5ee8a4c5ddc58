// The page's script: reads the embedded data, draws it, and handles clicks. The URL hash names the
// selected topic, so that back, forward and links work.
import { byId } from '../../../../base/page/dom.ts';
import { createDetailView } from './detail.ts';
import { oneColumnQuery, createOverview } from './overview.ts';
import { findMostChangedTopic } from './queries.ts';
import { createSearch } from './search.ts';
import type { PageData } from './types.ts';

const data = JSON.parse(byId('data').textContent ?? '') as PageData;
const topicHash = (index: number) => `#topic-${data.topics[index]!.id}`;

const defaultTopic = findMostChangedTopic(data) ?? 0;

/** The topic that the URL hash names; by default the one that changed most, or the largest. */
function topicFromHash(): number {
  const { hash } = location;
  const match = data.topics.findIndex((_, index) => topicHash(index) === hash);
  return match < 0 ? defaultTopic : match;
}

function selectTopic(index: number): void {
  if (location.hash !== topicHash(index)) location.hash = topicHash(index);
  else show();
  // Scroll to the topic: on a narrow screen it is below the list, and on a wide one its heading may be out of view.
  if (matchMedia(oneColumnQuery).matches) byId('topic').scrollIntoView({ block: 'start' });
  else byId('name').scrollIntoView({ block: 'nearest' });
}

const overview = createOverview(data, selectTopic);
const search = createSearch(data, selectTopic);
const detail = createDetailView(data, { topic: selectTopic, word: (word) => search.find(word) });

function show(): void {
  const index = topicFromHash();
  overview.select(index);
  detail.show(index);
}

addEventListener('hashchange', show);
show();
