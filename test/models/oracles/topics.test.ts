// Gibbs samplers against the exact posterior of a corpus that is small enough to enumerate all topic assignments.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { close } from '../../helpers/lab.ts';
import { dot } from '../../oracle/convex.ts';
import { assignment, joint, posterior, type Documents } from '../../oracle/lda.ts';
import { shares } from '../../oracle/medlda.ts';
import { defineFamily } from './families.ts';
import { chunk, fitFile, writeLines } from './fit.ts';

const oracleTest = defineFamily('topics');

const documents = [
  [0, 0, 1],
  [0, 1],
  [1, 11, 11],
];
const labels = [0, 0, 1];
const corpus = writeLines(['0 1:2 2:1', '0 1:1 2:1', '1 2:1 12:2'], 'svm');
const words = documents.flat();
// Unused words make the posterior sensitive to the size of the vocabulary.
const priors = { words: 12, alpha: [0.8, 0.8], beta: 0.3 };
const passes = 2000;
const options = `--n-components 2 --doc-topic-prior 0.8 --topic-word-prior 0.3 --partitions 1 --max-iter ${passes}`;
const assignments = upTo(2 ** words.length).map((code) => assignment(documents, 2, code));
const probabilities = [...posterior(documents, priors)];

/** An assignment with the saved counts of each document and word. */
function findAssignment(tensor: (name: string) => number[]): Documents {
  const matches = (side: string, owners: readonly number[]) => {
    const [starts = [], topics = [], counts = []] = ['starts', 'topics', 'counts'].map((name) =>
      tensor(`${side}_${name}`),
    );
    assert.is(sumBy(counts, Number), words.length);
    return (z: Documents) =>
      counts.every((count, at) => {
        const owner = starts.findLastIndex((start) => start <= at);
        return z.flat().filter((k, i) => k === topics[at] && owners[i] === owner).length === count;
      });
  };
  const found = assignments.filter(matches('word', words)).find(
    matches(
      'doc',
      documents.flatMap((tokens, d) => tokens.map(() => d)),
    ),
  );
  assert.ok(found, 'the saved counts belong to an assignment');
  return found;
}

for (const sampler of ['exact', 'mh']) {
  oracleTest(
    `lda --sampler ${sampler}: the chain visits each log-likelihood with its posterior probability`,
    async () => {
      const model = await fitFile(
        `lda ${options} --sampler ${sampler} --evaluate-interval 1`,
        corpus,
      );
      const perToken = (z: Documents) => joint(documents, z, priors) / words.length;
      close(model.objective, perToken(findAssignment(model.tensor)), 1e-9, 'objective');
      const chain = model.progress.flatMap((values) => values['logLikelihood'] ?? []);
      assert.is(chain.length, passes);
      const values = assignments.map(perToken);
      for (const value of new Set(values)) {
        const isEqual = (other: number) => Number(Math.abs(other - value) < 1e-9);
        const expected = passes * dot(probabilities, values.map(isEqual));
        // Four standard errors of a count, if every second pass is an independent draw.
        close(
          sumBy(chain, isEqual),
          expected,
          4 * Math.sqrt(2 * (expected + 1)),
          `visits of ${value}`,
        );
      }
    },
  );
}

oracleTest('medlda: the saved weights are the posterior mean', async () => {
  const [cost, margin] = [0.7, 1.5];
  const model = await fitFile(
    `medlda ${options} --cost ${cost} --margin ${margin} --samples ${passes}`,
    corpus,
  );
  /** The log of the prior and the pseudo-likelihood of the weights of class t. */
  const logDensity = (mixtures: Documents, eta: readonly number[], t: number) =>
    mixtures.reduce(
      (total, mixture, d) =>
        total - 2 * cost * Math.max(0, margin - (labels[d] === t ? 1 : -1) * dot(eta, mixture)),
      -dot(eta, eta) / 2,
    );
  const mix = (z: Documents) => z.map((topics) => shares(topics, 2));
  const [weights, last] = [chunk(model.tensor('class_weights'), 2), findAssignment(model.tensor)];
  const objective =
    joint(documents, last, priors) + sumBy([0, 1], (t) => logDensity(mix(last), weights[t]!, t));
  close(model.objective, objective / words.length, 1e-5, 'objective');
  // Topics can swap, which leaves the sum of a class's weights unchanged. The two classes mirror each other.
  const grid = upTo(21).flatMap((a) => upTo(21).map((b) => [(a - 10) / 2.5, (b - 10) / 2.5]));
  const sums = grid.map((eta) => sumBy(eta, Number));
  let [mass, moment] = [0, 0];
  assignments.map(mix).forEach((mixtures, code) => {
    const densities = grid.map((eta) => Math.exp(logDensity(mixtures, eta, 0)));
    const integral = sumBy(densities, Number);
    mass += probabilities[code]! * integral ** 2;
    moment += probabilities[code]! * integral * dot(densities, sums);
  });
  // Four standard errors of conditional means, whose variance is below 1.
  weights.forEach((eta, t) =>
    close(sumBy(eta, Number), ((1 - 2 * t) * moment) / mass, 4 / Math.sqrt(passes), `class ${t}`),
  );
});

oracleTest('medlda: predicts classes that have separate vocabularies', async () => {
  const classes = upTo(30).map((d) => d % 3);
  const path = writeLines(
    classes.map((t) => `${t} ${2 * t + 1}:5 ${2 * t + 2}:4`),
    'svm',
  );
  const model = await fitFile('medlda --n-components 6 --doc-topic-prior 0.1 --partitions 1', path);
  assert.equal((await model.predict()).flat(), classes);
});

test.run();
