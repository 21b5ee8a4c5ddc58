// The page "drop your table, get a model": a worker trains on the table, and the page draws the state of state.ts. The
// worker's script is embedded in the page, which makes no network requests.
import { byId, h } from '../../../base/page/dom.ts';
import {
  createFileButton,
  onDropOrPaste,
  renderEncodings,
} from '../../../models/anywhere/page/files.ts';
import type { TableFile } from '../../../models/anywhere/page/read-table.ts';
import { showControls } from './controls.ts';
import type { PageData, WorkerMessage } from './messages.ts';
import { createResult, type Result } from './result.ts';
import { formatStatus, initialState, step, type PageEvent, type PageState } from './state.ts';

const { worker: script, sample } = JSON.parse(byId('data').textContent) as PageData;

let state = initialState;
let worker: Worker | undefined;
let result: Result | undefined;

function send(event: PageEvent): void {
  const before = state;
  state = step(state, event);
  if (state.request !== before.request) startWorker(state);
  draw(before);
}

const train = (file: TableFile) => send({ kind: 'file', file });

/** The worker of an earlier request is ended. */
function startWorker({ request, task }: PageState): void {
  worker?.terminate();
  const url = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }));
  worker = new Worker(url);
  URL.revokeObjectURL(url);
  const receive = (message: WorkerMessage) => send({ kind: 'message', request, message });
  worker.addEventListener('message', ({ data }: MessageEvent<WorkerMessage>) => receive(data));
  worker.addEventListener('error', ({ message }) =>
    receive({ kind: 'failed', message, isInvalidText: false }),
  );
  worker.postMessage(task);
}

/** Draws the parts of the state that differ from `before`. */
function draw(before: PageState): void {
  const { task, inspection, failure, outcome, newRows } = state;
  byId('said').className = failure ? 'wrong' : '';
  byId('said').textContent = formatStatus(state);
  byId('hint').textContent = outcome
    ? 'A table that you drop or paste now gets predictions from the model below.'
    : 'You can also drop the file here, or paste cells from a spreadsheet.';
  byId('warnings').replaceChildren(...state.warnings.map((text) => h('li', {}, text)));
  if (task === undefined) return;
  if (task !== before.task || failure !== before.failure)
    byId('encodings').replaceChildren(
      ...renderEncodings(task, failure?.isInvalidText === true, train),
    );
  if (inspection === undefined) byId('table').replaceChildren();
  else if (inspection !== before.inspection)
    showControls(byId('table'), { inspection, task }, send);
  if (outcome !== before.outcome) {
    result = outcome && createResult(outcome, send);
    byId('result').replaceChildren(...(result?.parts ?? []));
  }
  if (newRows && newRows !== before.newRows) result?.showRows(newRows);
}

const chooser = { id: 'file', text: 'Choose a table to train on', kind: 'main' };
byId('choose').append(createFileButton(chooser, train));
onDropOrPaste((file) => send({ kind: 'rows', file }));
byId('sample').addEventListener('click', () =>
  train({ name: 'customers.csv', bytes: new TextEncoder().encode(sample) }),
);
draw(state);
