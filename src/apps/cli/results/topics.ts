// Prints the topics of a model: a table of all, or one with its words, similar topics and documents.
import type { TopicDetail, TopicsDone, TopicsListing } from '../../../models/core/listings.ts';
import { numberText, percentText, tableText } from '../../../base/format.ts';
import { topicTable } from '../../../models/topics/shared/report/table.ts';

const topicsWidth = 100;

export function topicsText(topics: TopicsDone | undefined): string {
  if (topics === undefined) return '';
  const { rows, years, ofColumns } = topics;
  const things = ofColumns ? 'columns' : 'words';
  const how = { width: topicsWidth, things, ...(years !== undefined && { years }) };
  const shown = topicTable(rows, how);
  return `\n${shown}${coherenceText(topics)}`;
}

const coherenceText = ({ coherence }: TopicsDone) =>
  coherence === undefined ? '' : `\nmean coherence (NPMI): ${coherence.toFixed(3)}\n`;

/** One topic: words with their scores, similar topics, documents. */
function detailText(detail: TopicDetail, ofColumns = false): string {
  const { topic, share, words, near, documents, coherence } = detail;
  const judged = coherence === undefined ? '' : `, coherence ${coherence.toFixed(2)}`;
  const head = [ofColumns ? 'column' : 'word', 'weight', 'lift', 'relevance'];
  const rows = words.map(({ word, weight, lift, relevance }) => {
    return [word, ...[weight, lift, relevance].map((score) => numberText(round(score)))];
  });
  const nearest = near.map(
    ({ topic: other, distance }) => `${other} (${numberText(round(distance))})`,
  );
  const typical = documents.map(({ document, share }) => `  ${percentText(share)}  ${document}\n`);
  const whole = ofColumns ? 'numbers' : 'tokens';
  return [
    `topic ${topic}, ${percentText(share)} of all ${whole}${judged}\n`,
    tableText([head, ...rows]),
    nearest.length > 0 ? `nearest topics (distance): ${nearest.join(', ')}\n` : '',
    typical.length > 0 ? `most typical documents (share of the topic):\n${typical.join('')}` : '',
  ].join('');
}

const round = (score: number) => Number(score.toPrecision(3));

export function listingText(listing: TopicsListing): string {
  // Print the table of all topics if there is one, else the details of the selected topic.
  return listing.rows.length > 0
    ? topicsText(listing).slice(1)
    : listing.details.map((detail) => detailText(detail, listing.ofColumns)).join('\n');
}
