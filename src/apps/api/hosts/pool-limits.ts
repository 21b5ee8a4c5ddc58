// The limits of the queues and hosts that calls share.

export const poolLimits = {
  /** Time that a small job waits for cores, before it runs beside the jobs that have them. */
  patienceMs: 100,
  /** Data of a job that may do so. */
  overtakerBytesMax: 4 * 2 ** 20,
  /** Time after which such a job counts as long, and lets another one start. */
  longJobMs: 500,
  /** Such jobs at once, in each queue. */
  overtakersMax: 4,
  /** Turns of the event loop for which a refused memory is asked for again, when no host is left to end. */
  reservationRetries: 2,
  /** Growth of the process for which `close` collects garbage. */
  returnedBytesMin: 64 * 2 ** 20,
} as const;
