// Pipelines that releases have saved load, and predict what they predicted. STORE=COMMIT writes those of a new release.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import {
  close,
  Lasso,
  load,
  LogisticRegression,
  PCA,
  Pipeline,
  pipeline,
  PipelineModel,
  PolynomialFeatures,
  RobustScaler,
  StandardScaler,
} from '../../../src/index.ts';
import { releases } from '../../helpers/releases.ts';
import { assertTranscriptMatches } from '../../helpers/transcript.ts';

const rows = Array.from({ length: 24 }, (_, i) => ({
  age: 20 + ((i * 7) % 31),
  reading: 1e7 + ((i * 5) % 13),
  city: ['Oslo', 'Paris', 'Rome'][i % 3]!,
  churned: (i * 7) % 31 > 14 ? 'yes' : 'no',
}));
const createPca = (components: number) => new PCA({ nComponents: components, threads: 1 });
const fits = {
  classifier: () => pipeline(createPca(3), new LogisticRegression()).fit(rows, 'churned'),
  nested: () =>
    pipeline(createPca(4), pipeline(createPca(2), new Lasso({ alpha: 0.01 }))).fit(rows, 'age'),
  named: () =>
    new Pipeline([
      ['pca', new PCA({ nComponents: 3, threads: 1 })],
      ['scaler', new StandardScaler()],
      ['classifier', new LogisticRegression()],
    ]).fit(rows, 'churned'),
  polynomial: () =>
    new Pipeline([
      ['pca', new PCA({ nComponents: 2, threads: 1 })],
      ['scaler', new RobustScaler()],
      ['products', new PolynomialFeatures()],
      ['classifier', new LogisticRegression()],
    ]).fit(rows, 'churned'),
};

async function describePredictions(directory: string): Promise<string> {
  const model = await load(directory, PipelineModel);
  const { accuracy, rmse } = await model.score(rows);
  const probabilities = model.classes.length > 0 ? await model.predictProba(rows) : [];
  return `${JSON.stringify({ predictions: await model.predict(rows), probabilities, accuracy, rmse })}\n`;
}

test.after(close);

for (const release of readdirSync(releases)) {
  const isStoring = process.env['STORE'] === release;
  for (const [name, fit] of Object.entries(fits)) {
    const directory = join(releases, release, 'pipelines', name);
    if (!isStoring && !existsSync(directory)) continue;
    test(`a stored pipeline loads and predicts as before: ${release}/${name}`, async () => {
      if (isStoring) await (await fit()).save(directory);
      const found = await describePredictions(directory);
      if (isStoring) writeFileSync(`${directory}.json`, found);
      assertTranscriptMatches(found, readFileSync(`${directory}.json`, 'utf8'));
    });
  }
}

test.run();
