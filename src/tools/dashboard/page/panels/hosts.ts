// The panel that shows how each host spends its time (each worker, on a single host), and who waits for whom.
import { msPerClock, waitShare } from '../../reading/accounts.ts';
import type { TimeAccount, TimeAccounts, WaitTarget } from '../../reading/accounts.ts';
import { listSlowest, type Participant } from '../../reading/participants.ts';
import { formatTimeSpan, formatPercent, formatInteger } from '../../reading/format.ts';
import { h, createTableRow, setStyles, createTable } from '../../../../base/page/dom.ts';
import { updateChildren, createPanel, createDropdown, type Panel } from '../panel.ts';

const maxRows = 12;

const kinds = [
  ['compute', 'var(--accent)'],
  ['aggregate', 'var(--fold)'],
  ['idle', 'var(--idle)'],
  ['wait', 'var(--wait)'],
] as const;

function timeShares({ time, waited, folded, idle }: TimeAccount): readonly number[] {
  return [time - waited - folded - idle, folded, idle, waited].map((ms) => ms / time);
}

function renderRow({ name, host, account, clock, isSlow }: Participant): HTMLElement {
  const shares = timeShares(account);
  const segments = shares.map((part, i) =>
    setStyles(h('span'), { width: `${(100 * part).toFixed(1)}%`, background: kinds[i]![1] }),
  );
  const words = kinds.flatMap(([activity], i) => {
    return shares[i]! >= 0.005 ? [`${activity} ${formatPercent(shares[i]!)}`] : [];
  });
  const bar = h(
    'span',
    { class: 'stack', role: 'img', 'aria-label': words.join(', ') },
    ...segments,
  );
  const ms = msPerClock(account);
  const label = h('span', {}, name, ...(isSlow ? [h('small', {}, 'slowest')] : []));
  const perClock = ms === undefined ? '–' : formatTimeSpan(ms / 1000);
  const element = createTableRow(
    label,
    h('td', { class: 'long' }, bar),
    perClock,
    formatInteger(clock),
  );
  element.title = host;
  if (isSlow) element.className = 'slow';
  return element;
}

/** Maximum rows and columns of the wait matrix. Only the hosts or workers most involved in waits are shown. */
const maxMatrixSize = 8;
/** Smallest share of the time that is shown. */
const minShare = 0.005;

/** Hosts or workers, ordered by the time that they waited plus the time that others waited for them, largest first. */
function rankByWaiting({ participants }: TimeAccounts): readonly WaitTarget[] {
  const targets = new Set<WaitTarget>(
    participants.flatMap(([participant, { waitSamples }]) => [participant, ...waitSamples.keys()]),
  );
  const all = [...targets].map((target) => {
    const targetAccount = participants.find(([participant]) => participant === target)?.[1];
    const waits = targetAccount === undefined ? 0 : targetAccount.waited / targetAccount.time;
    const awaited = participants.reduce((sum, [, account]) => sum + waitShare(account, target), 0);
    return { target, involvement: waits + awaited };
  });
  return all.sort((a, b) => b.involvement - a.involvement).map(({ target }) => target);
}

/** A heading and the matrix; empty if no participant waits. For two participants, the verdict has the one figure. */
function waitsTable(accounts: TimeAccounts): readonly HTMLElement[] {
  const { participants, byWorker } = accounts;
  const notable = participants.some(([, { time, waited, waitSamples }]) => {
    return waitSamples.size > 0 && waited / time >= minShare;
  });
  if (participants.length < 3 || !notable) return [];
  const involved = rankByWaiting(accounts);
  // The scheduler is the last column.
  const sortKey = (target: WaitTarget) => (target === 'scheduler' ? Infinity : target);
  const names = involved.slice(0, maxMatrixSize).sort((a, b) => sortKey(a) - sortKey(b));
  const noun = byWorker ? 'worker' : 'host';
  const rows = names.flatMap((participant) => {
    const account = participants.find(([candidate]) => candidate === participant)?.[1];
    if (account === undefined) return [];
    const cells = names.map((target) => {
      const part = waitShare(account, target);
      const text = part >= minShare ? formatPercent(part) : target === participant ? '' : '–';
      return setStyles(h('td', { class: 'cell' }, text), { '--part': part.toFixed(2) });
    });
    return [createTableRow(`${noun} ${participant}`, ...cells)];
  });
  const heads = names.map(
    (participant) => `for ${participant === 'scheduler' ? 'the scheduler' : participant}`,
  );
  const some = involved.length > names.length ? `, the ${names.length} with the most waiting` : '';
  return [
    h('h3', {}, `Who waited for whom in the whole run${some}`),
    createTable(['', ...heads], rows),
  ];
}

export function hostsPanel(onChange: () => void): Panel {
  const grouping = createDropdown<'host' | 'worker'>('Rows', onChange);
  const body = h('div', { class: 'scrolls' });
  const frame = { title: 'Time breakdown', controls: grouping.element };
  return createPanel(frame, body, (run) => {
    const { byWorker, workers, participants, unusedWorkers } = run.accounts.all;
    grouping.element.hidden = byWorker || workers.length === participants.length;
    const chosen = grouping.setOptions(['host', 'worker'], (one) => `by ${one}`)!;
    const noun = byWorker ? 'worker' : chosen;
    const { count, shown } = listSlowest(run, noun, maxRows);
    if (shown.length === 0) return undefined;
    const heads = ['', 'worker time', 'per clock', 'clocks'];
    const keys = kinds.map(([verb, background]) =>
      h('span', {}, setStyles(h('i'), { background }), verb),
    );
    const legend = h('p', { class: 'keys' }, ...keys);
    updateChildren(
      body,
      createTable(heads, shown.map(renderRow)),
      legend,
      ...waitsTable(run.accounts.all),
    );
    const rest = count - shown.length;
    const unused =
      unusedWorkers === 1 ? 'One more worker has' : `${unusedWorkers} more workers have`;
    return [
      ...(rest > 0 ? [`The ${shown.length} slowest; ${rest} more ${noun}s are faster.`] : []),
      ...(unusedWorkers > 0 ? [`${unused} had no work.`] : []),
    ].join(' ');
  });
}
