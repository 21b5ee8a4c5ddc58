// A prediction service in Fastify. In a project that has perpetuum, `npm install fastify`, and this file:
//
//     npx perpetuum train auto examples/data/customers.csv --label churned --out churn
//     node service.js churn
//     curl localhost:3000/predict --json '{"plan":"free","months":2,"tickets":3,"last_login_days":40}'
//
//   POST /predict       a row as JSON; an invalid row gets 400 and the reason. The response has the class
//                       probabilities, and the features that most support the predicted class
//   GET  /health        for load balancers
//   GET  /metrics       for Prometheus: predictions, rejected rows, values outside the training data
//   GET  /openapi.json  the schema of a row
//   SIGHUP              reloads the model after retraining; no request is lost
import { pathToFileURL } from 'node:url';
import Fastify from 'fastify';
import { jsonSchemaOf, load, outOfRangeFeatures } from 'perpetuum';

const line = (name, value, labels = '') => `perpetuum_${name}${labels} ${value}\n`;

const rounded = (share) => Number(share.toFixed(3));

/** The class probabilities; undefined for regressors and uncalibrated SVMs. */
function findProbabilities(model, row) {
  try {
    return model.predictProbaOne?.(row);
  } catch (error) {
    if (error.code === 'ERR_CONFIG') return undefined;
    throw error;
  }
}

/** The prediction for a row. `reasons`: how far the probability of the predicted class drops if a feature is missing. */
function answerFor(model, row) {
  const prediction = model.predictOne(row);
  const probabilities = findProbabilities(model, row);
  if (probabilities === undefined) return { prediction };
  const at = model.classes.indexOf(prediction);
  const reasons = Object.keys(row)
    .map((name) => [name, probabilities[at] - model.predictProbaOne({ ...row, [name]: null })[at]])
    .filter(([, more]) => more >= 0.01)
    .sort(([, one], [, other]) => other - one);
  return {
    prediction,
    probabilities: Object.fromEntries(
      model.classes.map((name, i) => [name, rounded(probabilities[i])]),
    ),
    reasons: Object.fromEntries(reasons.slice(0, 3).map(([name, more]) => [name, rounded(more)])),
  };
}

export async function openService(folder, options = {}) {
  let model = await load(folder);
  const body = jsonSchemaOf(model);
  const counts = { predictions: 0, rejected: 0, outOfRange: new Map() };
  const app = Fastify({ ajv: { customOptions: { allowUnionTypes: true } }, ...options });

  app.post('/predict', { schema: { body } }, (request) => {
    const row = request.body;
    const answer = answerFor(model, row);
    try {
      for (const column of outOfRangeFeatures(model, row)) {
        counts.outOfRange.set(column, (counts.outOfRange.get(column) ?? 0) + 1);
      }
    } catch (error) {
      // An imported model has no ranges, but its predictions are valid.
      request.log.warn(error);
    }
    counts.predictions += 1;
    return answer;
  });

  app.setErrorHandler((error, request, reply) => {
    const isRowWrong = error.statusCode < 500 || ['ERR_CONFIG', 'ERR_DATA'].includes(error.code);
    if (!isRowWrong) {
      request.log.error(error);
      return reply.status(500).send({ error: 'internal error' });
    }
    counts.rejected += 1;
    return reply.status(error.statusCode ?? 400).send({ error: error.message });
  });

  app.get('/health', () => ({ status: 'ok' }));

  app.get('/metrics', (request, reply) => {
    const outOfRange = [...counts.outOfRange].map(([column, count]) =>
      line('out_of_range_total', count, `{column=${JSON.stringify(column)}}`),
    );
    reply.type('text/plain; version=0.0.4');
    return [
      line('predictions_total', counts.predictions),
      line('rejected_total', counts.rejected),
      ...outOfRange,
    ].join('');
  });

  app.get('/openapi.json', () => ({
    openapi: '3.1.0',
    info: { title: folder, version: '1' },
    paths: {
      '/predict': {
        post: {
          requestBody: { required: true, content: { 'application/json': { schema: body } } },
          responses: {
            200: { description: 'the prediction' },
            400: { description: 'a wrong row' },
          },
        },
      },
    },
  }));

  /** Reloads the model. The old one serves requests meanwhile, and is kept if the new one has different features. */
  async function reload() {
    const next = await load(folder);
    if (JSON.stringify(jsonSchemaOf(next).required) !== JSON.stringify(body.required)) {
      throw new Error('the new model has other columns: start the service anew');
    }
    model = next;
    app.log.info(`opened ${folder} again`);
  }

  return { app, reload };
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const { app, reload } = await openService(process.argv[2] ?? 'model', { logger: true });
  process.on('SIGHUP', () => reload().catch((error) => app.log.error(error)));
  process.on('SIGTERM', () => app.close());
  await app.listen({
    port: Number(process.env.PORT ?? 3000),
    host: process.env.HOST ?? 'localhost',
  });
}
