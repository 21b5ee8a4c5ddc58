// Makes sales.csv: the daily sales of eight products of a made-up bakery.
//
//   node examples/data/make-sales.mjs
//
// Sales follow the weekday, the season and a level that drifts. A promotion lasts a week, and raises them by about half.
import { writeFileSync } from 'node:fs';

let state = 20_260_102;
/** Uniform in [0, 1): a linear congruential generator. */
function uniform() {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  return state / 2 ** 32;
}
const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
function poisson(mean) {
  let count = 0;
  for (let time = -Math.log(1 - uniform()); time < mean; time -= Math.log(1 - uniform())) count++;
  return count;
}

const means = {
  baguette: 90,
  croissant: 70,
  rye: 40,
  bagel: 30,
  muffin: 22,
  pretzel: 15,
  scone: 9,
  tart: 5,
};
/** From Monday on. */
const weekdays = [0.8, 0.8, 0.85, 0.9, 1.1, 1.45, 1.2];
const products = Object.entries(means).map(([name, mean]) => {
  return { name, mean, peak: 365 * uniform(), drift: 0, promotion: 0 };
});

const lines = ['date,product,promotion,sales'];
for (let day = 0; day < 78 * 7; day++) {
  const date = new Date(Date.UTC(2024, 0, 1 + day)).toISOString().slice(0, 10);
  for (const product of products) {
    if (day % 7 === 0) product.promotion = Number(uniform() < 0.15);
    product.drift = 0.99 * product.drift + 0.015 * normal();
    const season = 0.15 * Math.cos((2 * Math.PI * (day - product.peak)) / 365);
    const level = Math.exp(season + product.drift + 0.4 * product.promotion + 0.08 * normal());
    lines.push(
      [
        date,
        product.name,
        product.promotion,
        poisson(product.mean * weekdays[day % 7] * level),
      ].join(),
    );
  }
}
writeFileSync(new URL('sales.csv', import.meta.url), `${lines.join('\n')}\n`);
