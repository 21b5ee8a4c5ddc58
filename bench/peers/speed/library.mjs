// Jobs of speed.bench.ts that use the library, in the folder of the data: node library.mjs JOB [ARGUMENT …].
// The last line is JSON, as of peers.py. `stallMs` is the longest time for which the event loop was blocked.
import { readFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { Boosting, Logistic, close, load } from '../../../build/dist/index.js';

const result = {};

async function work(action) {
  const delays = monitorEventLoopDelay({ resolution: 1 });
  const pause = () => new Promise((resolve) => setTimeout(resolve, 5));
  delays.enable();
  await pause();
  const startMs = performance.now();
  const value = await action();
  result.work = (performance.now() - startMs) / 1000;
  await pause();
  result.stallMs = delays.max / 1e6;
  return value;
}

/** A million rows as a database driver returns them: eight numbers, three strings and a label. */
function createRows() {
  let state = 2015;
  const uniform = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const below = (count) => Math.floor(count * uniform());
  const spell = (k) => String.fromCharCode(97 + (k % 26), 97 + Math.floor(k / 26));
  const towns = Array.from({ length: 100 }, (_, k) => `town ${spell(k)}`);
  return Array.from({ length: 1_000_000 }, () => {
    const [tier, tenure, calls, load] = [below(4), below(72), below(8), uniform()];
    const logit = 0.5 - tier / 2 - tenure / 50 + calls / 3 - 2 * load ** 2;
    return {
      tenure,
      calls,
      load,
      age: 18 + below(60),
      bill: below(50_000) / 100,
      salary: below(10) === 0 ? null : below(9000),
      logins: below(365),
      stars: below(50) / 10,
      tier: ['trial', 'home', 'office', 'company'][tier],
      town: towns[below(100)],
      phone: ['small', 'large', 'folding', 'none'][below(4)],
      left: uniform() * (1 + Math.exp(-logit)) < 1,
    };
  });
}

/** What a user would write without support for objects: strings become codes, and missing values 0. */
function copyToMatrix(rows) {
  const names = Object.keys(rows[0]).filter((name) => name !== 'left');
  const codes = names.map(() => new Map());
  const data = new Float32Array(rows.length * names.length);
  let at = 0;
  for (const row of rows) {
    for (let j = 0; j < names.length; j++) {
      const value = row[names[j]];
      if (typeof value === 'string' && !codes[j].has(value)) codes[j].set(value, codes[j].size);
      data[at++] = typeof value === 'string' ? codes[j].get(value) : (value ?? 0);
    }
  }
  return { data, shape: [rows.length, names.length] };
}

const jobs = {
  async predict(path) {
    const [model, file] = [await load(path), readFileSync('dense.npy')];
    const data = new Float32Array(file.buffer, file.byteOffset + 10 + file.readUInt16LE(8));
    const labels = await work(() => model.predict({ data, shape: [data.length / 28, 28] }));
    result.quality = labels.filter((label) => Number(label) === 1).length / labels.length;
  },

  /** `call`: fit or predict. `form`: objects or matrix. */
  async rows(name, call, form) {
    const rows = createRows();
    const estimator =
      name === 'logistic' ? new Logistic({ standardize: true }) : new Boosting({ trees: 100 });
    const readLabels = () => rows.map(({ left }) => left);
    const fit = () =>
      form === 'objects'
        ? estimator.fit(rows, 'left')
        : estimator.fit(copyToMatrix(rows), readLabels());
    if (call === 'fit') return work(fit);
    const model = await fit();
    return work(() => model.predict(form === 'objects' ? rows : copyToMatrix(rows)));
  },
};

await jobs[process.argv[2]](...process.argv.slice(3));
console.log(JSON.stringify(result));
await close();
