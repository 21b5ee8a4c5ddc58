// Trains in this process, on one thread: for a profiler, a debugger, or your application.
import { close, train } from 'perpetuum';

const { objective, seconds } = await train({ model: './program.js', data: 'data.csv', threads: 1 });
console.log(`objective ${objective} after ${seconds.train.toFixed(2)} s`);
await close();
