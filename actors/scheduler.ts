// Thread code of the scheduler actor. The loop is in src/engine/runtime.
import { findProgram } from '../src/models/programs.ts';
import { createSchedulerActor } from '../src/engine/runtime/actor.ts';
import { serveActor, type ServeThread } from '../src/engine/supervisor/actor-entry.ts';

export const serve: ServeThread = (keep) =>
  serveActor((boot) => createSchedulerActor(boot, findProgram), keep);
