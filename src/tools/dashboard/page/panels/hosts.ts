// The panel that shows how each host spends its time (each worker, on a single host), and who waits for whom.
import { pace, waitOf } from '../../reading/accounts.ts';
import type { Account, Accounts, Target } from '../../reading/accounts.ts';
import { partiesOf, type Party } from '../../reading/parties.ts';
import { duration, share, whole } from '../../reading/words.ts';
import { h, rowOf, styled, tableOf } from '../../../../base/page/dom.ts';
import { fill, panelOf, selection, type Panel } from '../panel.ts';

const shownMost = 12;

const kinds = [
  ['computes', 'var(--accent)'],
  ['adds up', 'var(--fold)'],
  ['has no work', 'var(--idle)'],
  ['waits', 'var(--wait)'],
] as const;

function parts({ time, waited, folded, idle }: Account): readonly number[] {
  return [time - waited - folded - idle, folded, idle, waited].map((ms) => ms / time);
}

function row({ name, host, account, clock, isSlow }: Party): HTMLElement {
  const shares = parts(account);
  const pieces = shares.map((part, i) =>
    styled(h('span'), { width: `${(100 * part).toFixed(1)}%`, background: kinds[i]![1] }),
  );
  const words = kinds.flatMap(([verb], i) => {
    return shares[i]! >= 0.005 ? [`${verb} ${share(shares[i]!)}`] : [];
  });
  const bar = h('span', { class: 'stack', role: 'img', 'aria-label': words.join(', ') }, ...pieces);
  const ms = pace(account);
  const own = h('span', {}, name, ...(isSlow ? [h('small', {}, 'slowest')] : []));
  const perClock = ms === undefined ? '–' : duration(ms / 1000);
  const made = rowOf(own, h('td', { class: 'long' }, bar), perClock, whole(clock));
  made.title = host;
  if (isSlow) made.className = 'slow';
  return made;
}

/** Maximum rows and columns of the wait matrix. Only the hosts or workers most involved in waits are shown. */
const waitingMost = 8;
/** Smallest share of the time that is shown. */
const least = 0.005;

/** Hosts or workers, ordered by the time that they waited plus the time that others waited for them, largest first. */
function involvedIn({ parties }: Accounts): readonly Target[] {
  const targets = new Set<Target>(parties.flatMap(([party, { seen }]) => [party, ...seen.keys()]));
  const all = [...targets].map((target) => {
    const own = parties.find(([party]) => party === target)?.[1];
    const waits = own === undefined ? 0 : own.waited / own.time;
    const awaited = parties.reduce((sum, [, account]) => sum + waitOf(account, target), 0);
    return { target, much: waits + awaited };
  });
  return all.sort((a, b) => b.much - a.much).map(({ target }) => target);
}

/** A heading and the matrix; empty if no party waits. */
function waitsTable(accounts: Accounts): readonly HTMLElement[] {
  const { parties, byWorker } = accounts;
  const notable = parties.some(([, { time, waited, seen }]) => {
    return seen.size > 0 && waited / time >= least;
  });
  if (parties.length < 2 || !notable) return [];
  const involved = involvedIn(accounts);
  // The scheduler is the last column.
  const place = (target: Target) => (target === 'scheduler' ? Infinity : target);
  const names = involved.slice(0, waitingMost).sort((a, b) => place(a) - place(b));
  const noun = byWorker ? 'worker' : 'host';
  const rows = names.flatMap((party) => {
    const account = parties.find(([own]) => own === party)?.[1];
    if (account === undefined) return [];
    const cells = names.map((target) => {
      const part = waitOf(account, target);
      const text = part >= least ? share(part) : target === party ? '' : '–';
      return styled(h('td', { class: 'cell' }, text), { '--part': part.toFixed(2) });
    });
    return [rowOf(`${noun} ${party}`, ...cells)];
  });
  const heads = names.map((party) => `for ${party === 'scheduler' ? 'the scheduler' : party}`);
  const some = involved.length > names.length ? `, the ${names.length} with the most waiting` : '';
  return [h('h3', {}, `Who waits for whom${some}`), tableOf(['', ...heads], rows)];
}

export function hostsPanel(changed: () => void): Panel {
  const each = selection<'host' | 'worker'>('Rows', changed);
  const body = h('div', { class: 'scrolls' });
  const frame = { title: 'Where the time goes', controls: each.element };
  return panelOf(frame, body, (run) => {
    const { byWorker, workers, parties } = run.accounts.all;
    each.element.hidden = byWorker || workers.length === parties.length;
    const chosen = each.among(['host', 'worker'], (one) => `by ${one}`)!;
    const noun = byWorker ? 'worker' : chosen;
    const { count, shown } = partiesOf(run, noun, shownMost);
    if (shown.length === 0) return undefined;
    const heads = ['', 'time of its workers', 'per clock', 'clocks'];
    const keys = kinds.map(([verb, background]) =>
      h('span', {}, styled(h('i'), { background }), verb),
    );
    const legend = h('p', { class: 'keys' }, ...keys);
    fill(body, tableOf(heads, shown.map(row)), legend, ...waitsTable(run.accounts.all));
    const rest = count - shown.length;
    return rest > 0 ? `The ${shown.length} slowest; ${rest} more ${noun}s are faster.` : '';
  });
}
