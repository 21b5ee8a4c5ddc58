// The steps of a full run, in order. `minutes` is a step's budget on two cores.
export function listSteps(seed, smoke) {
  // A rehearsal has just enough jobs to reach each peer.
  const draw = (count) => ['--seed', seed, '--count', `${smoke ? 7 : count}`];
  const sweep = (list, count, ...more) => ({
    name: `sweep-${list}`,
    benchmark: 'sweep',
    options: ['--list', list, ...draw(count), ...more],
  });
  return [
    { ...sweep('first', 66), minutes: 8 },
    { ...sweep('third', 42), minutes: 4 },
    { ...sweep('second', 16), minutes: 3 },
    { ...sweep('small', 33), minutes: 4 },
    { ...sweep('long', 22), minutes: 25 },
    { name: 'blas', benchmark: 'blas', options: [], minutes: 0.5 },
    { name: 'quality', benchmark: 'quality', options: draw(120), minutes: 6 },
    // Last, because a time limit then costs only repetitions.
    { name: 'scale-out', benchmark: 'scale-out', options: ['--turns', '3'], minutes: 44 },
  ];
}
