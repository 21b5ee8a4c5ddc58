// assembly/topics/words.ts and documents.ts against the plain formulas.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import type { Lab } from '../helpers/lab.ts';
import { allClose, integers, onEveryBuild, createTestPrng, same } from '../helpers/lab.ts';
import { placePlan, randomModel, toDocTopics } from '../helpers/topics.ts';
import { computePhi } from '../oracle/topics.ts';

const model = randomModel(40, 6, 8);
const { words, nComponents, beta } = model;
const phi = computePhi(model);
const wordTotals = Array.from({ length: words }, (_, w) =>
  model.count.subarray(model.starts[w], model.starts[w + 1]).reduce((a, b) => a + b, 0),
);
const tokens = wordTotals.reduce((a, b) => a + b);
const alphas = Array.from(model.alpha);
const alpha = alphas.reduce((a, b) => a + b);
/** Memory for lists of `top` items, and the items of one with their scores. */
const listsFor = (lab: Lab, count: number, top: number) =>
  lab.output(new Float64Array(2 * count * (top + 1)));
function readList(lab: Lab, lists: number, top: number, k: number) {
  const at = lists + 16 * k * (top + 1);
  const places = Array.from({ length: lab.i32(at, 1)[0]! }, (_, i) => at + 16 * (i + 1));
  return {
    items: places.map((place) => lab.i32(place + 8, 1)[0]!),
    scores: places.map((place) => lab.f64(place, 1)[0]!),
  };
}
const inverse = Float64Array.from(model.totals, (total) => 1 / (total + words * beta));
const occurs = (w: number, k: number) =>
  model.topic.subarray(model.starts[w], model.starts[w + 1]).includes(k);

onEveryBuild('topics_word_totals counts the occurrences of each word', (lab) => {
  const [starts, count] = [lab.input(model.starts), lab.input(model.count)];
  const out = lab.output(words * 8);
  lab.kernels.topics_word_totals(words, starts, count, out);
  same(lab.f64(out, words), wordTotals, 'totals');
  lab.check('totals');
});

for (const lambda of [1, 0.6, 0]) {
  for (const least of [1, 12]) {
    onEveryBuild(
      `topics_top ranks words by relevance (λ = ${lambda}, minimum count ${least})`,
      (lab) => {
        for (const top of [1, 5, 50]) {
          lab.reset();
          const lists = listsFor(lab, nComponents, top);
          const slot = lab.input(
            Int32Array.from({ length: nComponents }, (_, k) => (k === 0 ? -1 : k)),
          );
          const [plan, totals] = [placePlan(lab, model), lab.input(Float64Array.from(wordTotals))];
          lab.kernels.topics_top(plan, words, top, least, lambda, tokens, slot, totals, lists);
          assert.is(readList(lab, lists, top, 0).items.length, 0, 'no list');
          for (let k = 1; k < nComponents; k++) {
            const relevance = (w: number) =>
              lambda * Math.log(phi[k]![w]!) +
              (1 - lambda) * Math.log((phi[k]![w]! * tokens) / wordTotals[w]!);
            const all = [...phi[k]!.keys()]
              .filter((w) => occurs(w, k) && wordTotals[w]! >= least)
              .sort((a, b) => relevance(b) - relevance(a) || a - b)
              .slice(0, top);
            const { items: got, scores } = readList(lab, lists, top, k);
            assert.is(got.length, all.length);
            allClose(scores, all.map(relevance), 1e-12, `topic ${k}`);
            // Equal to the last bits: either may come first.
            allClose(got.map(relevance), all.map(relevance), 1e-12, `words of topic ${k}`);
            assert.is(new Set(got).size, all.length);
          }
          lab.check(`top ${top}`);
        }
      },
    );
  }
}

onEveryBuild('topics_overlap computes sums and inner products of the selected topics', (lab) => {
  const chosen = [4, 0, 5];
  const slot = Int32Array.from({ length: nComponents }, (_, k) => chosen.indexOf(k));
  const d = (k: number, w: number) => {
    return Math.sqrt(phi[k]![w]!) - Math.sqrt(beta * inverse[k]!);
  };
  const work = lab.output(16 * 3);
  const sums = lab.output(new Float64Array(3));
  const products = lab.output(new Float64Array(9));
  lab.kernels.topics_overlap(placePlan(lab, model), 3, lab.input(slot), work, sums, products);
  const over = (of: (w: number) => number) => wordTotals.reduce((sum, _, w) => sum + of(w), 0);
  allClose(
    lab.f64(sums, 3),
    chosen.map((k) => over((w) => d(k, w))),
    1e-13,
    'sums',
  );
  const want = chosen.flatMap((j, a) =>
    chosen.map((k, b) => (a <= b ? over((w) => d(j, w) * d(k, w)) : 0)),
  );
  allClose(lab.f64(products, 9), want, 1e-13, 'products');
  lab.check('overlap');
});

/** 50 random documents of up to 12 words of a vocabulary somewhat larger than the model's. */
const prng = createTestPrng(12);
const bags = Array.from({ length: 50 }, () => {
  const list = [...new Set(integers(prng.below(13), words + 3, prng))].sort((a, b) => a - b);
  return list.map((w) => [w, 1 + prng.below(4)] as const);
});
const corpus = toDocTopics(bags);

onEveryBuild('topics_cooccur counts the documents that contain both words of a pair', (lab) => {
  for (const top of [2, 5, 32]) {
    lab.reset();
    // Words in the lists of several topics too.
    const lists = Array.from({ length: nComponents }, (_, k) =>
      [...new Set(integers(top, words, createTestPrng(k)))].slice(0, top),
    );
    const places = lists
      .flatMap((list, k) => list.map((w, rank) => ({ w, place: 32 * k + rank })))
      .sort((a, b) => a.w - b.w);
    const starts = Array.from({ length: words + 1 }, (_, w) => {
      return places.filter((entry) => entry.w < w).length;
    });
    const counts = lab.output(new Int32Array(nComponents * top * top));
    lab.kernels.topics_cooccur(
      bags.length,
      words,
      top,
      lab.input(corpus.starts),
      lab.input(corpus.topic),
      lab.input(Int32Array.from(starts)),
      lab.input(Int32Array.from(places, ({ place }) => place)),
      lab.output(new Int32Array(nComponents)),
      lab.output(nComponents * 4),
      counts,
    );
    const want = lists.flatMap((list) =>
      Array.from({ length: top * top }, (_, cell) => {
        const [a, b] = [list[Math.floor(cell / top)], list[cell % top]];
        if (Math.floor(cell / top) > cell % top || a === undefined || b === undefined) return 0;
        const has = (bag: (typeof bags)[0], word: number) => bag.some(([w]) => w === word);
        return bags.filter((bag) => has(bag, a) && has(bag, b)).length;
      }),
    );
    same(lab.i32(counts, want.length), want, `top ${top}`);
    assert.ok(want.some((n) => n > 1));
    lab.check(`top ${top}`);
  }
});

onEveryBuild('topics_tokens expands counts to tokens, and returns −1 if they do not fit', (lab) => {
  bags.forEach((bag, d) => {
    lab.reset();
    const first = corpus.starts[d]!;
    const index = lab.input(corpus.topic.subarray(first, first + bag.length));
    const count = lab.input(corpus.count.subarray(first, first + bag.length));
    const known = bag.filter(([w]) => w < words);
    const want = known.flatMap(([w, n]) => new Array<number>(n).fill(w));
    const out = lab.output(want.length * 4);
    const { topics_tokens } = lab.kernels;
    assert.is(topics_tokens(bag.length, words, want.length, index, count, out), want.length);
    same(lab.i32(out, want.length), want, `document ${d}`);
    if (want.length > 0) {
      assert.is(topics_tokens(bag.length, words, want.length - 1, index, count, out), -1);
    }
    lab.check(`document ${d}`);
  });
});

// Here the same rows are documents with counts of topics.
const theta = toDocTopics(bags.map((bag) => bag.filter(([w]) => w < nComponents)));
const documentTokens = bags.map((bag) =>
  bag.filter(([w]) => w < nComponents).reduce((sum, [, n]) => sum + n, 0),
);

onEveryBuild('topics_longest returns the length of the longest document', (lab) => {
  const [starts, count] = [lab.input(theta.starts), lab.input(theta.count)];
  assert.is(lab.kernels.topics_longest(50, starts, count), Math.max(...documentTokens));
  assert.is(lab.kernels.topics_longest(0, starts, count), 0);
  lab.check('longest');
});

onEveryBuild('topics_periods computes Σ n / (N + A) and Σ 1 / (N + A) per period', (lab) => {
  const period = Int32Array.from(bags, (_, d) => (d % 4) - 1);
  const sums = lab.output(new Float64Array(3 * nComponents));
  const norms = lab.output(new Float64Array(3));
  lab.kernels.topics_periods(
    placePlan(lab, model),
    50,
    lab.input(theta.starts),
    lab.input(theta.topic),
    lab.input(theta.count),
    lab.input(period),
    sums,
    norms,
  );
  const of = (p: number, value: (d: number) => number) =>
    bags.reduce(
      (sum, _, d) => sum + (period[d] === p ? value(d) / (documentTokens[d]! + alpha) : 0),
      0,
    );
  const n = (d: number, k: number) => bags[d]!.find(([w]) => w === k)?.[1] ?? 0;
  const want = [0, 1, 2].flatMap((p) =>
    Array.from({ length: nComponents }, (_, k) => of(p, (d) => n(d, k))),
  );
  allClose(lab.f64(sums, 3 * nComponents), want, 1e-13, 'sums');
  allClose(
    lab.f64(norms, 3),
    [0, 1, 2].map((p) => of(p, () => 1)),
    1e-13,
    'norms',
  );
  lab.check('periods');
});

onEveryBuild('topics_typical returns the documents with the largest θ for each topic', (lab) => {
  for (const [top, least] of [
    [1, 1],
    [4, 3],
    [60, 1],
  ] as const) {
    lab.reset();
    const lists = listsFor(lab, nComponents, top);
    lab.kernels.topics_typical(
      placePlan(lab, model),
      50,
      top,
      least,
      lab.input(theta.starts),
      lab.input(theta.topic),
      lab.input(theta.count),
      lists,
    );
    for (let k = 0; k < nComponents; k++) {
      const share = (d: number) =>
        ((bags[d]!.find(([w]) => w === k)?.[1] ?? 0) + alphas[k]!) / (documentTokens[d]! + alpha);
      const want = [...bags.keys()]
        .filter((d) => documentTokens[d]! >= least && bags[d]!.some(([w]) => w === k))
        .sort((a, b) => share(b) - share(a) || a - b)
        .slice(0, top);
      const { items, scores } = readList(lab, lists, top, k);
      assert.equal(items, want, `topic ${k}`);
      allClose(scores, want.map(share), 1e-15, `topic ${k}`);
    }
    lab.check(`top ${top}`);
  }
});

test.run();
