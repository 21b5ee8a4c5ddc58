// The argument of all functions that save a model on several hosts. `withCrew` (weights.ts) creates it.
import type { Talk } from '../../base/together.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** The hosts that save a model, seen from one of them. */
export type Crew = { readonly arena: Arena; readonly rank: number; readonly talk: Talk };
