// assembly/lda: the tables built from a corpus, the sums against float64, and the saved counts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, onEveryBuild, createTestPrng } from '../helpers/lab.ts';
import { createChain, plantTopics, samplers } from '../helpers/lda.ts';
import { joint, logGamma } from '../oracle/lda.ts';

onEveryBuild('lda_words detects a corrupted topic count', (lab) => {
  const { documents, words } = plantTopics(createTestPrng(1), {
    topics: 3,
    documents: 9,
    length: 12,
  });
  const chain = createChain(lab, documents, { words, alpha: [0.1, 0.1, 0.1], beta: 0.1 });
  chain.sample(1);
  assert.ok(chain.sample(1) >= 0);
  const row = lab.i32(chain.rows, words)[2]!;
  lab.write(chain.entries + row * 8 + 4, 1 + lab.i32(chain.entries + row * 8 + 4, 1)[0]!);
  const lost = lab.kernels.lda_words(
    0,
    words,
    0.1,
    chain.counts,
    chain.rows,
    chain.lengths,
    chain.entries,
    lab.output(new Int32Array(3)),
    lab.output(new Float64Array(2)),
  );
  assert.is(lost, 1);
});

onEveryBuild('lda_documents, lda_words and lda_totals sum to the joint log-likelihood', (lab) => {
  for (const [topics, beta, weight, sampler] of [
    [2, 0.01, 0.1, 'exact'],
    [7, 3, 0.0003, 'exact'],
    [40, 0.5, 150, 'exact'],
    [7, 3, 0.0003, 'mh'],
    [40, 0.5, 150, 'mh'],
  ] as const) {
    lab.reset();
    const prng = createTestPrng(topics);
    const { documents, words } = plantTopics(prng, { topics: 5, documents: 14, length: 20 });
    const alpha = Array.from({ length: topics }, () => weight * (1 + prng.uniform()));
    const alphaSum = alpha.reduce((all, value) => all + value, 0);
    const priors = { words, alpha, beta };
    const chain = createChain(lab, documents, priors, { sampler });
    for (let pass = 0; pass < 3; pass++) chain.sample(4);
    const [byDocument, byWord] = [0, 1].map(() => lab.output(new Int32Array(topics)));
    const sums = lab.output(new Float64Array(4));
    assert.is(
      lab.kernels.lda_documents(
        documents.length,
        topics,
        chain.bits,
        alphaSum,
        chain.documents,
        chain.alpha64,
        byDocument!,
        sums,
      ),
      0,
    );
    const table = [chain.counts, chain.rows, chain.lengths, chain.entries] as const;
    assert.is(lab.kernels.lda_words(0, words, beta, ...table, byWord!, sums + 16), 0);
    for (const parts of [byDocument!, byWord!]) {
      assert.is(lab.kernels.i32_distance(topics, chain.totals, parts), 0);
    }
    const [ofDocuments = 0, entries, ofWords = 0, pairs] = lab.f64(sums, 4);
    const ofTopics = lab.kernels.lda_totals(topics, words * beta, chain.totals);
    const want = joint(documents, chain.topicsNow(), priors);
    // Some hundred terms lnΓ, each right to 1e-13 of its size.
    close(ofDocuments + ofWords + ofTopics, want, 1e-11 * (1 + Math.abs(want)), `K=${topics}`);
    assert.is(
      entries,
      new Set(chain.topicsNow().flatMap((z, d) => z.map((k) => `${d} ${k}`))).size,
    );
    assert.is(
      pairs,
      lab.i32(chain.lengths, words).reduce((all, length) => all + length, 0),
    );
    lab.check(`K=${topics}`);
  }
});

/** (lnΓ(a + n) − lnΓ(a))', by a central difference. */
function derivative(a: number, n: number): number {
  const h = 1e-4 * a;
  const rise = (x: number) => logGamma(x + n) - logGamma(x);
  return (rise(a + h) - rise(a - h)) / (2 * h);
}

for (const sampler of samplers) {
  onEveryBuild(
    `${sampler}: prior gradients and the lda_alpha update match their formulas`,
    (lab) => {
      const prng = createTestPrng(3);
      const { documents, words } = plantTopics(prng, { topics: 3, documents: 14, length: 20 });
      const alpha = [0.3, 0.7, 1.2];
      const [alphaSum, beta] = [2.2, 0.2];
      const chain = createChain(lab, documents, { words, alpha, beta }, { sampler });
      for (let pass = 0; pass < 3; pass++) chain.sample(4);
      const slopes = lab.output(new Float64Array(4));
      lab.kernels.lda_document_slopes(
        documents.length,
        3,
        chain.bits,
        alphaSum,
        chain.documents,
        chain.alpha64,
        slopes,
      );
      const z = chain.topicsNow();
      const wanted = alpha.map((a, k) =>
        z.reduce((all, own) => all + derivative(a, own.filter((topic) => topic === k).length), 0),
      );
      wanted.push(documents.reduce((all, own) => all + derivative(alphaSum, own.length), 0));
      const got = lab.f64(slopes, 4);
      // The difference is right to h² f'''.
      wanted.forEach((want, k) => close(got[k]!, want, 1e-6 * (1 + Math.abs(want)), `slope ${k}`));
      const table = [chain.rows, chain.lengths, chain.entries] as const;
      const pairs = [0, 1, 2].flatMap((k) =>
        Array.from({ length: words }, (_, w) => {
          const tokens = documents.flatMap((own, d) =>
            own.filter((word, i) => word === w && z[d]![i] === k),
          );
          return derivative(beta, tokens.length);
        }),
      );
      const ofWords = pairs.reduce((all, value) => all + value, 0);
      close(
        lab.kernels.lda_word_slopes(0, words, beta, ...table),
        ofWords,
        1e-5 * ofWords,
        'words',
      );
      const totals = [...lab.i32(chain.totals, 3)];
      const ofTotals = totals.reduce((all, n) => all + derivative(words * beta, n), 0);
      const found = lab.kernels.lda_total_slopes(3, words * beta, chain.totals);
      close(found, ofTotals, 1e-5 * ofTotals, 'totals');
      const [next, next32] = [lab.output(Float64Array.from(alpha)), lab.output(12)];
      const sum = lab.kernels.lda_alpha(3, 1e-6, slopes, next, next32);
      const want = alpha.map((a, k) => (a * got[k]!) / got[3]!);
      want.forEach((a, k) => close(lab.f64(next, 3)[k]!, a, 1e-12, `alpha ${k}`));
      want.forEach((a, k) => close(lab.f32(next32, 3)[k]!, a, 1e-6, `alpha ${k} in f32`));
      close(sum, want[0]! + want[1]! + want[2]!, 1e-12, 'sum of alpha');
      lab.check('slopes');
    },
  );
}

onEveryBuild(
  'lda_blocks balances tokens, and lda_rows reserves min(N_w, K) topics per word',
  (lab) => {
    const topics = 5;
    for (const [words, blocks] of [1, 7, 300].flatMap((v) =>
      [1, 3, 8].map((g) => [v, g] as const),
    )) {
      lab.reset();
      const prng = createTestPrng(words);
      const counts = Int32Array.from({ length: words }, () => prng.below(20));
      const given = lab.input(counts);
      const [rows, lengths, starts] = [words + 1, words, 2 * (blocks + 1)].map((n) =>
        lab.output(n * 4),
      );
      const room = lab.kernels.lda_rows(words, topics, given, rows!, lengths!);
      const places = [...lab.i32(rows!, words + 1)];
      counts.forEach((n, w) => assert.is(places[w + 1]! - places[w]!, Math.min(n, topics)));
      assert.is(room, places[words]);
      assert.ok(lab.i32(lengths!, words).every((length) => length === 0));
      lab.kernels.lda_blocks(words, topics, blocks, given, starts!);
      const cut = [...lab.i32(starts!, blocks + 1)];
      assert.is(cut[0], 0);
      assert.is(cut[blocks], words);
      assert.equal(
        [...lab.i32(starts! + 4 * (blocks + 1), blocks + 1)],
        cut.map((word) => places[word]),
      );
      const all = counts.reduce((sum, n) => sum + n, 0);
      for (let b = 0; b < blocks; b++) {
        const own = counts.slice(cut[b], cut[b + 1]).reduce((sum, n) => sum + n, 0);
        assert.ok(Math.abs(own - all / blocks) <= 20, `V=${words} block ${b} of ${blocks}: ${own}`);
      }
      lab.check(`V=${words} G=${blocks}`);
    }
  },
);

onEveryBuild('lda_list lists the words that occur and their token offsets', (lab) => {
  for (const counts of [[0], [3], [0, 2, 0, 0, 5, 1, 0]]) {
    lab.reset();
    const places = lab.output(Int32Array.from(counts));
    const known = counts.flatMap((n, word) => (n > 0 ? [word] : []));
    const starts = lab.output(8 * (known.length + 1));
    assert.is(lab.kernels.lda_list(counts.length, places, starts), known.length);
    const before = (word: number) => counts.slice(0, word).reduce((sum, n) => sum + n, 0);
    const listed = [...known, counts.length].flatMap((word) => [word, before(word)]);
    assert.equal([...lab.i32(starts, listed.length)], listed);
    assert.equal(
      [...lab.i32(places, counts.length)],
      counts.map((_, word) => before(word)),
    );
    lab.check(counts.join());
  }
});

onEveryBuild('lda_starts computes the token offset of each word', (lab) => {
  for (const counts of [[0], [3], [0, 2, 0, 5, 1]]) {
    lab.reset();
    const places = lab.output(Int32Array.from(counts));
    const starts = lab.output(4 * (counts.length + 1));
    const sums = [0, ...counts].map((_, word) => counts.slice(0, word).reduce((a, b) => a + b, 0));
    assert.is(lab.kernels.lda_starts(counts.length, places, starts), sums.at(-1));
    assert.equal([...lab.i32(starts, sums.length)], sums);
    assert.equal([...lab.i32(places, counts.length)], sums.slice(0, -1));
    lab.check(counts.join());
  }
});

onEveryBuild('lda_document_bytes: refuses a document that is too long', (lab) => {
  const [starts, counts] = [Int32Array.of(0, 1, 2), Int32Array.of(3, 9)].map((v) => lab.input(v));
  assert.is(lab.kernels.lda_document_bytes(0, 2, 100, 10, starts!, counts!), 8 + 16 + 8 + 48);
  assert.is(lab.kernels.lda_document_bytes(0, 2, 100, 9, starts!, counts!), -1);
  assert.is(lab.kernels.lda_document_bytes(0, 1, 2, 9, starts!, counts!), 8 + 16);
});

onEveryBuild('i32_add_atomic, i32_distance and i32_nonzeros', (lab) => {
  const x = lab.input(Int32Array.of(-1, 0, 2 ** 31 - 1, 0, 5));
  const y = lab.output(Int32Array.of(4, 4, -(2 ** 31), 0, -5));
  assert.is(lab.kernels.i32_distance(5, x, y), 5 + 4 + (2 ** 32 - 1) + 10);
  assert.is(lab.kernels.i32_nonzeros(5, x), 3);
  lab.kernels.i32_add_atomic(5, x, y);
  assert.equal([...lab.i32(y, 5)], [3, 4, -1, 0, 0]);
  lab.check('integers');
});

onEveryBuild('lda_gain computes count deltas', (lab) => {
  const gains = lab.output(12);
  lab.kernels.lda_gain(
    3,
    lab.input(Int32Array.of(5, 0, 2)),
    lab.input(Int32Array.of(4, 7, 2)),
    gains,
  );
  assert.equal([...lab.i32(gains, 3)], [-1, 7, 0]);
  lab.check('gains');
});

for (const sampler of samplers) {
  onEveryBuild(
    `${sampler}: exported document and word counts match the token assignments`,
    (lab) => {
      const { documents, words } = plantTopics(createTestPrng(2), {
        topics: 3,
        documents: 9,
        length: 12,
      });
      const chain = createChain(
        lab,
        documents,
        { words, alpha: [0.2, 0.2, 0.2], beta: 0.1 },
        { sampler },
      );
      for (let pass = 0; pass < 3; pass++) chain.sample(4);
      const z = chain.topicsNow();
      const read = (starts: Int32Array, topics: Int32Array, counts: Int32Array, i: number) =>
        new Map(
          Array.from({ length: starts[i + 1]! - starts[i]! }, (_, j) => {
            return [topics[starts[i]! + j]!, counts[starts[i]! + j]!] as const;
          }),
        );
      const place = 5;
      const room = chain.size + place;
      const [starts, topics, counts] = [documents.length, room, room].map((n) => lab.output(n * 4));
      const end = lab.kernels.lda_export_documents(
        documents.length,
        3,
        chain.bits,
        place,
        chain.documents,
        starts!,
        topics!,
        counts!,
      );
      const bounds = Int32Array.of(...lab.i32(starts!, documents.length), end);
      documents.forEach((_, d) => {
        const mine = new Map<number, number>();
        for (const k of z[d]!) mine.set(k, (mine.get(k) ?? 0) + 1);
        assert.equal(read(bounds, lab.i32(topics!, room), lab.i32(counts!, room), d), mine);
      });
      const [wordStarts, wordTopics, wordCounts] = [words + 1, room, room].map((n) =>
        lab.output(n * 4),
      );
      lab.kernels.lda_export_words(
        words,
        0,
        chain.rows,
        chain.lengths,
        chain.entries,
        wordStarts!,
        wordTopics!,
        wordCounts!,
      );
      for (let w = 0; w < words; w++) {
        const mine = new Map<number, number>();
        documents.forEach((own, d) => {
          own.forEach((word, i) => {
            if (word === w) mine.set(z[d]![i]!, (mine.get(z[d]![i]!) ?? 0) + 1);
          });
        });
        const arrays = [lab.i32(wordTopics!, room), lab.i32(wordCounts!, room)] as const;
        assert.equal(read(lab.i32(wordStarts!, words + 1), ...arrays, w), mine);
      }
      lab.check('export');
    },
  );
}

onEveryBuild('lda_pack and lda_unpack round-trip a table range by range', (lab) => {
  const prng = createTestPrng(5);
  const sum = (numbers: readonly number[]) => numbers.reduce((total, n) => total + n, 0);
  for (const [v, bits] of [
    [0, 7],
    [1, 2],
    [65, 7],
    [300, 15],
    [65, 16],
    [65, 20],
  ] as const) {
    lab.reset();
    const codeBytes = bits < 16 ? 2 : 4;
    const cap = 2 ** (8 * codeBytes - bits) - 1;
    const counts = [1, 1, 2, cap, cap + 1, cap + 2, 2 ** 31 - 1];
    const capacities = Array.from({ length: v }, () => prng.below(9));
    const starts = [0, ...capacities].map((_, w) => sum(capacities.slice(0, w)));
    const wordLengths = capacities.map((capacity) => prng.below(capacity + 1));
    const cells = Array.from({ length: 2 * starts[v]! }, (_, i) =>
      i % 2 === 0 ? prng.below(2 ** bits) : counts[prng.below(counts.length)]!,
    );
    const listUsed = (all: readonly number[]) =>
      wordLengths.flatMap((n, w) => all.slice(2 * starts[w]!, 2 * (starts[w]! + n)));
    const arrays = [starts, wordLengths, cells, wordLengths.map(() => 0), cells.map(() => 0)];
    const [rows = 0, lengths = 0, entries = 0, newLengths = 0, newEntries = 0] = arrays.map(
      (values) => lab.output(Int32Array.from(values)),
    );
    const half = lab.kernels.lda_pack(0, v >> 1, bits, 0, rows, lengths, entries);
    const later = 2 * starts[v >> 1]!;
    assert.equal([...lab.i32(entries, cells.length)].slice(later), cells.slice(later));
    const bytes = lab.kernels.lda_pack(v >> 1, v, bits, half, rows, lengths, entries);
    const large = listUsed(cells).filter((cell, i) => i % 2 === 1 && cell > cap);
    assert.is(bytes, sum(wordLengths) * codeBytes + 4 * large.length);
    lab.kernels.lda_unpack(v, bits, lengths, entries, rows, newLengths, newEntries);
    assert.equal([...lab.i32(newLengths, v)], wordLengths);
    assert.equal(listUsed([...lab.i32(newEntries, cells.length)]), listUsed(cells));
    lab.check(`${v} words, ${bits} bits`);
  }
});

test.run();
