// node count-traffic.js HOSTS MODEL FILE …: prints the bytes that each simulated host of a training sends and receives.
import { measureHostTraffic } from '../../test/helpers/host-traffic.ts';
import { parseTrainJob } from '../../test/helpers/resumed.ts';

const [hosts, ...words] = process.argv.slice(2);
const job = parseTrainJob(words.map((word) => `"${word}"`).join(' '));
console.log(JSON.stringify((await measureHostTraffic(job, Number(hosts))).bytes));
