// Texts that are drawn from topics, for lda and medlda.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { countOccurrences, sumBy, upTo } from '../../../src/base/lists.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import type { Random } from '../random.ts';
import type { Row } from '../table.ts';
import { createSampler, drawFormat, drawRowCount, repeat, type DrawProblem } from './planted.ts';

type Distribution = readonly number[];
type Document = { readonly words: readonly number[]; readonly topic: number };

const [testDocuments, maxTokens] = [300, 100_000];
const fillers = ['the', 'and', 'of', 'it', 'was', 'with'];

const toWord = (index: number) =>
  [...String(1000 + index)].map((digit, i) => 'bdfgklmnrt'[Number(digit)]! + 'aiou'[i]!).join('');

const normalize = (weights: Distribution) => {
  const total = sumBy(weights);
  return weights.map((weight) => weight / total);
};

const findLargest = (values: Distribution) => values.indexOf(Math.max(...values));

/** Each topic has Zipf's law over its own order of the words, and a share of common words. */
function drawCorpus(random: Random, maxRows: number) {
  const [topicCount, size] = [random.size(3, 20), random.size(300, 3000)];
  const [drawnLength, concentration] = [random.size(6, 150), random.logUniform(0.1, 5)];
  const common = 0.3 * random.uniform();
  const zipf = normalize(upTo(size).map((rank) => 1 / (rank + 2)));
  const topics = repeat(topicCount, () =>
    random.shuffle(zipf).map((p, word) => (1 - common) * p + common * zipf[word]!),
  );
  const samplers = topics.map((topic) => createSampler(random, topic));
  const drawn = Math.min(drawRowCount(random, 3000, Infinity), Math.round(maxTokens / drawnLength));
  // A smoke run has fewer texts, but as many words: with less, no topic model beats the words' frequencies.
  const count = Math.min(drawn, maxRows);
  const length = Math.round((drawnLength * drawn) / count);
  const drawDocument = (): Document => {
    // Pólya's urn draws from a Dirichlet mixture.
    const counts = topics.map(() => concentration / topicCount);
    const words = repeat(2 + Math.round(length * random.logUniform(0.4, 1.6)), () => {
      const topic = createSampler(random, counts)();
      counts[topic]!++;
      return samplers[topic]!();
    });
    return { words, topic: findLargest(counts) };
  };
  const traits = `${count} texts of ${length} words, ${topicCount} topics, concentration ${concentration.toFixed(1)}`;
  return { topics, concentration, drawDocument, train: repeat(count, drawDocument), traits };
}

/** Sentences with capitals, commas and stop words. `breaks`: between sentences. */
function formatText(random: Random, words: readonly number[], breaks = ' '): string {
  const parts = words.map((word) => {
    const filler = random.chance(0.3) ? `${random.pick(fillers)} ` : '';
    return filler + toWord(word) + random.pick([' ', ' ', ' ', ' ', ' ', ' ', ', ', `.${breaks}`]);
  });
  return parts
    .join('')
    .trim()
    .replace(/(^|\.\s)\w/g, (start) => start.toUpperCase());
}

/** A table whose texts have any name, among other columns. */
function drawLayout(random: Random, toLabel?: (document: Document) => string) {
  const [formatName, format] = drawFormat(random);
  const column = random.pick(['text', 'review_text', 'Kommentar', 'body']);
  const breaks = formatName !== 'TSV' && random.chance(0.3) ? '\n' : ' ';
  const others = random.shuffle(['id', 'stars', 'shop']).slice(random.below(3));
  const names = random.shuffle([column, ...others, ...(toLabel ? ['queue'] : [])]);
  let id = 0;
  const toRow = (document: Document): Row => {
    const cells: Row = {
      [column]: formatText(random, document.words, breaks),
      id: ++id,
      stars: 1 + random.below(5),
      shop: random.pick(['north', 'south']),
      queue: toLabel?.(document) ?? null,
    };
    return Object.fromEntries(names.map((name) => [name, cells[name]!]));
  };
  return { column, toRow, format, traits: `${formatName} with ${names.join(' ')}` };
}

/** The topics of some words by expectation maximization, given the true topics and prior. */
function inferMixture(
  { topics, concentration }: ReturnType<typeof drawCorpus>,
  words: readonly number[],
): Distribution {
  let mixture = topics.map(() => 1);
  for (let step = 0; step < 20; step++) {
    const counts = topics.map(() => concentration / topics.length);
    for (const word of words)
      normalize(topics.map((topic, k) => mixture[k]! * topic[word]!)).forEach(
        (p, k) => (counts[k]! += p),
      );
    mixture = normalize(counts);
  }
  return mixture;
}

/** The loss is that of document completion: half of a text tells its topics, and they predict the other half. */
export const drawLda: DrawProblem = (random, maxRows) => {
  const corpus = drawCorpus(random, maxRows);
  const { topics, train, drawDocument } = corpus;
  const layout = drawLayout(random);
  const isPlain = random.chance(0.25);
  const frequencies = countOccurrences(train.flatMap(({ words }) => [...new Set(words)]));
  const known = [...frequencies].flatMap(([word, count]) => (count >= 2 ? [word] : []));
  const positions = new Map(known.map((word, at) => [word, at]));
  const keepKnown = ({ words }: Document) => words.filter((word) => positions.has(word));
  const test = repeat(testDocuments, drawDocument)
    .map(keepKnown)
    .filter(({ length }) => length >= 2);
  const [shown, hidden] = [0, 1].map((half) =>
    test.map((words) => words.filter((_, i) => i % 2 === half)),
  ) as [number[][], number[][]];
  /** `found`: for each topic, the weights of the known words. */
  const complete = (found: readonly Distribution[], mixtures: readonly Distribution[]) => {
    const normalized = found.map(normalize);
    const predict = (document: number, word: number) =>
      sumBy(
        upTo(found.length),
        (k) => mixtures[document]![k]! * normalized[k]![positions.get(word)!]!,
      );
    return hidden.map(
      (words, d) => -sumBy(words, (word) => Math.log(predict(d, word))) / words.length,
    );
  };
  const toPositions = (words: readonly number[]) => words.map((word) => positions.get(word)!);
  return {
    name: `lda; ${corpus.traits}, ${isPlain ? 'lines' : layout.traits}`,
    call: { model: 'lda', options: { nComponents: topics.length } },
    rows: train.map(layout.toRow),
    draw: (count) => repeat(count, drawDocument).map(layout.toRow),
    format: isPlain
      ? (rows) =>
          rows.map((row) => `${String(row[layout.column]).replaceAll('\n', ' ')}\n`).join('')
      : layout.format,
    async score(library, folder) {
      const model = await library.load(folder, library.LatentDirichletAllocation);
      const stray = model.vocabulary.find((word) => !/^(\w[aiou]){4}$/.test(word));
      if (stray !== undefined) throw new Error(`"${stray}" is in the topics`);
      const columns = new Map(model.vocabulary.map((word, at) => [word, at]));
      return complete(
        model.components.map((row) => known.map((word) => row[columns.get(toWord(word))!]!)),
        await model.transform(shown.map((words) => words.map(toWord).join(' '))),
      );
    },
    baseline() {
      const counts = countOccurrences(train.flatMap(keepKnown));
      return complete(
        [known.map((word) => counts.get(word)!)],
        shown.map(() => [1]),
      );
    },
    truth: () =>
      complete(
        topics.map((topic) => known.map((word) => topic[word]!)),
        shown.map((words) => inferMixture(corpus, words)),
      ),
    async askPeer(ask) {
      const documents = {
        train: train.map(keepKnown).map(toPositions),
        test: shown.map(toPositions),
      };
      const request = { model: 'lda', ...documents, words: known.length, topics: topics.length };
      const answer = await ask<[Distribution[], Distribution[]]>('planted', request);
      return answer && complete(...answer);
    },
  };
};

/** A text's class follows from its largest topic, apart from some wrong labels. The loss is the error rate. */
export const drawMedlda: DrawProblem = (random, maxRows) => {
  const corpus = drawCorpus(random, maxRows);
  const { topics, drawDocument } = corpus;
  const [classes, noise] = [Math.min(topics.length, random.size(2, 8)), 0.2 * random.uniform()];
  const nameClass = (topic: number) => `queue ${'abcdefgh'[topic % classes]}`;
  const addLabel = (document: Document) =>
    random.chance(noise) ? { ...document, topic: random.below(classes) } : document;
  const drawLabelled = () => addLabel(drawDocument());
  const [train, test] = [corpus.train.map(addLabel), repeat(testDocuments, drawLabelled)];
  const toLabel = ({ topic }: Document) => nameClass(topic);
  const layout = drawLayout(random, toLabel);
  const countErrors = (labels: readonly unknown[]) =>
    test.map((document, d) => Number(labels[d] !== toLabel(document)));
  return {
    name: `medlda; ${corpus.traits}, ${classes} classes, ${layout.traits}`,
    call: { model: 'medlda', label: 'queue' },
    rows: train.map(layout.toRow),
    draw: (count) => repeat(count, drawLabelled).map(layout.toRow),
    format: layout.format,
    score(_, folder) {
      const read = (name: string) => readFileSync(join(folder, name));
      const model = open(
        JSON.parse(read('model.json').toString()) as object,
        read('weights.safetensors'),
      );
      return countErrors(test.map(({ words }) => model.predict(words.map(toWord).join(' '))));
    },
    baseline() {
      const [[majority] = []] = [...countOccurrences(train.map(toLabel))].sort(
        (a, b) => b[1] - a[1],
      );
      return countErrors(test.map(() => majority));
    },
    truth: () =>
      countErrors(test.map(({ words }) => nameClass(findLargest(inferMixture(corpus, words))))),
    async askPeer(ask) {
      const documents = {
        train: train.map(({ words }) => words),
        test: test.map(({ words }) => words),
      };
      const request = {
        model: 'medlda',
        ...documents,
        labels: train.map(toLabel),
        words: topics[0]!.length,
      };
      const labels = await ask<string[]>('planted', request);
      return labels && countErrors(labels);
    },
  };
};
