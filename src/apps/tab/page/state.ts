// The state of the training page, as a pure state machine. Every change of the task is a new request, and the page shows
// only what the worker of the latest request has sent.
//
//   file, target, feature, regression ──▶ request + 1, without results ──▶ message … ──▶ outcome, or failure
//   rows ──▶ with an outcome: they are predicted, and the model stays; without one: like file
import type { Inspection } from '../../../data/inspect.ts';
import type { TableFile } from '../../../models/anywhere/page/read-table.ts';
import type { Outcome, Task, WorkerMessage } from './messages.ts';

export type PageState = {
  readonly request: number;
  readonly task?: Task;
  /** How the file is read. Until a request has its own, it is that of the previous one for the same file. */
  readonly inspection?: Inspection | undefined;
  readonly steps: number;
  readonly warnings: readonly string[];
  readonly failure?: Extract<WorkerMessage, { kind: 'failed' }>;
  readonly outcome?: Outcome;
  /** A table to predict with the outcome's model, instead of the training table. */
  readonly newRows?: TableFile;
};

/** Columns are given by their numbers in the file. */
export type PageEvent =
  /** A table to train on. */
  | { readonly kind: 'file'; readonly file: TableFile }
  /** A table that came without a request to train on it. */
  | { readonly kind: 'rows'; readonly file: TableFile }
  | { readonly kind: 'target'; readonly column: string }
  | { readonly kind: 'feature'; readonly column: string; readonly isUsed: boolean }
  | { readonly kind: 'regression' }
  | { readonly kind: 'message'; readonly request: number; readonly message: WorkerMessage };

export const initialState: PageState = { request: 0, steps: 0, warnings: [] };

function receive(state: PageState, message: WorkerMessage): PageState {
  switch (message.kind) {
    case 'table':
      return { ...state, inspection: message.table };
    case 'step':
      return { ...state, steps: state.steps + 1 };
    case 'warning':
      return { ...state, warnings: [...state.warnings, message.text] };
    case 'failed':
      return { ...state, failure: message };
    case 'done':
      return { ...state, outcome: message.outcome };
  }
}

export function step(state: PageState, event: PageEvent): PageState {
  const { task, inspection } = state;
  const next = { ...initialState, request: state.request + 1 };
  const retrain = (change: Partial<Task>) =>
    task ? { ...next, inspection, task: { ...task, ...change } } : state;
  const excludedBesides = (column: string) => task?.without.filter((one) => one !== column) ?? [];
  switch (event.kind) {
    case 'file':
      return { ...next, task: { ...event.file, label: undefined, without: [], predicts: 'auto' } };
    case 'rows':
      return state.outcome
        ? { ...state, newRows: event.file }
        : step(state, { ...event, kind: 'file' });
    case 'target':
      return retrain({
        label: event.column,
        without: excludedBesides(event.column),
        predicts: 'auto',
      });
    case 'feature':
      return retrain({
        without: excludedBesides(event.column).concat(event.isUsed ? [] : event.column),
      });
    case 'regression':
      return retrain({ predicts: 'regression' });
    case 'message':
      return event.request === state.request ? receive(state, event.message) : state;
  }
}

/** The text of the status line. */
export function formatStatus({ task, steps, failure, outcome }: PageState): string {
  if (failure) return failure.message;
  if (task === undefined || outcome) return '';
  return steps === 0 ? `Reading ${task.name} …` : `Comparing models … ${steps}`;
}
