// recommender.js MODELDIR USERS REQUESTS…: recommends to random users as a service would, with the built package. After
// each number of requests it prints a line of JSON: the peak memory so far, and the median time of the answers since.
import { createPrng } from '../../src/base/prng.ts';

const built = new URL('../dist/index.js', import.meta.url).href;
const { close, load, MatrixFactorization } = (await import(
  built
)) as typeof import('../../src/index.ts');
const [folder = '', users = '', ...requests] = process.argv.slice(2);

const model = await load(folder, MatrixFactorization);
const { below } = createPrng(1);
for (const count of requests.map(Number)) {
  const times = new Float64Array(count);
  for (let i = 0; i < count; i++) {
    const begun = performance.now();
    await model.recommend(below(Number(users)), { top: 10 });
    times[i] = performance.now() - begun;
  }
  const ms = times.sort()[count >> 1];
  console.log(JSON.stringify({ bytes: process.resourceUsage().maxRSS * 1024, ms }));
}
await close();
