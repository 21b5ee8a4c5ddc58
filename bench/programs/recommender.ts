// recommender.js MODELDIR USERS: recommends to random users as a service would, and prints its peak memory and the median
// time of an answer, as JSON.
import { createPrng } from '../../src/base/prng.ts';
import { close, load, Mf } from '../../src/index.ts';

const [folder = '', users = ''] = process.argv.slice(2);
const asked = 1000;

const model = await load(folder, Mf);
const { below } = createPrng(1);
const times: number[] = [];
while (times.length < asked) {
  const begun = performance.now();
  await model.recommend(below(Number(users)), { top: 10 });
  times.push(performance.now() - begun);
}
const ms = times.sort((a, b) => a - b)[asked / 2];
console.log(JSON.stringify({ bytes: process.resourceUsage().maxRSS * 1024, ms }));
await close();
