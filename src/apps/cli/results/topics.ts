// Prints the topics of a model: a table of all, or one with its words, similar topics and documents.
import type {
  TopicDetail,
  TopicsSummary,
  TopicsListing,
} from '../../../models/core/predict/listings.ts';
import { formatNumber, formatPercent, formatTable } from '../../../base/format.ts';
import { formatTopicTable } from '../../../models/topics/shared/report/table.ts';

const topicsWidth = 100;

/** `max`: number of topics to list. */
export function formatTopics(topics: TopicsSummary | undefined, max = Infinity): string {
  if (topics === undefined) return '';
  const { rows, years, ofColumns } = topics;
  const itemName = ofColumns ? 'columns' : 'words';
  const layout = {
    width: topicsWidth,
    wordsHeading: itemName,
    ...(years !== undefined && { years }),
  };
  const shown = rows.length > max + 1 ? rows.slice(0, max) : rows;
  // A summary has only the largest topics, so the total is not known here.
  const more = shown === rows ? '' : `  the ${max} largest topics; --details lists more\n`;
  return `${formatTopicTable(shown, layout)}${more}${formatCoherence(topics)}`;
}

const formatCoherence = ({ coherence }: TopicsSummary) =>
  coherence === undefined ? '' : `\nMean coherence (NPMI): ${coherence.toFixed(3)}\n`;

/** One topic: words with their scores, similar topics, documents. */
function formatTopicDetail(detail: TopicDetail, ofColumns = false): string {
  const { topic, share, words, nearest: near, documents, coherence } = detail;
  const coherenceNote = coherence === undefined ? '' : `, coherence ${coherence.toFixed(2)}`;
  const head = [ofColumns ? 'column' : 'word', 'weight', 'lift', 'relevance'];
  const rows = words.map(({ word, weight, lift, relevance }) => {
    return [word, ...[weight, lift, relevance].map((score) => formatNumber(round(score)))];
  });
  const nearest = near.map(
    ({ topic: other, distance }) => `${other} (${formatNumber(round(distance))})`,
  );
  const typical = documents.map(
    ({ document, share }) => `  ${formatPercent(share)}  ${document}\n`,
  );
  const unit = ofColumns ? 'values' : 'tokens';
  return [
    `topic ${topic}, ${formatPercent(share)} of all ${unit}${coherenceNote}\n`,
    formatTable([head, ...rows]),
    nearest.length > 0 ? `nearest topics (distance): ${nearest.join(', ')}\n` : '',
    typical.length > 0
      ? `most representative documents (topic proportion):\n${typical.join('')}`
      : '',
  ].join('');
}

const round = (score: number) => Number(score.toPrecision(3));

export function formatTopicListing(listing: TopicsListing): string {
  // Print the table of all topics if there is one, else the details of the selected topic.
  return listing.rows.length > 0
    ? formatTopics(listing)
    : listing.details.map((detail) => formatTopicDetail(detail, listing.ofColumns)).join('\n');
}
