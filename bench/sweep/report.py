"""Formats the comparison with the peers. A record has a job, our result and the peer's."""
import numpy as np

import jobs

HEADER = '\n'.join([
    'Each row is a job. A ratio below 1 means that Perpetuum is faster. [Reading the results](../sweep/README.md#reading-the-results) explains the columns.\n',
    '| job | Perpetuum, s | peer, s | ratio | added MB, Perpetuum / peer | loss, Perpetuum / peer | passes |',
    '| --- ' * 7 + '|',
])
SIDES = {'ours': '', 'baseline': 'baseline '}

# A job is long if its best peer needs more seconds.
LONG_SECONDS = 3


def line_of(record):
    ours, peer = record['ours'], record['peer']
    seconds = lambda r: '>' * bool(r.get('capped') or r.get('missed')) + f"{r.get('seconds', np.nan):.{4 if 'repeats' in record['job'] else 2}f}"
    both = lambda key, form: ' / '.join(format(r[key], form) if key in r else '–' for r in (ours, peer))
    state = ours.get('error') or f"{ours.get('passes', '')}" + ', not converged' * (ours.get('converged') is False)
    ratio = ', '.join(SIDES[side] + f'{value:.3f}'.replace('inf', 'failed') for side, value in record['ratios'].items()) or '–'
    # A job's id means nothing to a reader. The journal of --out has it.
    name = jobs.name_of(record['job']).removeprefix(f"{record['job']['id']} ")
    cells = [name, seconds(ours), f"{seconds(peer)} {peer.get('name', '')}", ratio,
             both('megabytes', '.0f'), both('loss', '.6g') + ', worse' * has_worse_loss(record), state]
    return '| ' + ' | '.join(cells).replace('nan', '–') + ' |'


def our_seconds(record, side='ours'):
    """A job that failed or reached its limit counts as infinitely slow."""
    return np.inf if record[side].get('capped') else record[side].get('seconds', np.inf)


def has_missed(peer):
    """A peer that ends above our loss has done less work. One that only ran out of time gives an upper bound for the ratio."""
    return bool(peer.get('missed')) and 'loss' in peer


def has_ratio(record):
    return 'seconds' in record['peer'] and not has_missed(record['peer'])


def ratio_of(record, side):
    """The CPU clock can miss a peer's very short run, which then counts as a millisecond."""
    return our_seconds(record, side) / (record['peer']['seconds'] or 0.001)


def has_worse_loss(record):
    ours, peer = record['ours'].get('loss'), record['peer'].get('loss')
    return None not in (ours, peer) and not np.isnan(peer) and not ours <= peer + (record['slack'] or 0.01) * abs(peer)


def format_median(ratios):
    """The median, and its 95% percentile bootstrap interval over the jobs."""
    # Not even the range of five values holds their population's median with a probability of 95%.
    if len(ratios) < 6:
        return f'{np.median(ratios):.2f}'.replace('inf', 'failed') if ratios else '–'
    medians = np.median(np.random.default_rng(0).choice(ratios, (10000, len(ratios))), 1)
    low, high = np.quantile(medians, [0.025, 0.975], method='nearest')
    return f'{np.median(ratios):.2f} ({low:.2f} to {high:.2f})'.replace('inf', 'failed')


def compare_with_baseline(record):
    """Two runs that both failed or reached the limit are level."""
    ours, baseline = our_seconds(record), our_seconds(record, 'baseline')
    return 1.0 if ours == baseline else ours / baseline


def format_medians(records, field, title):
    """A table with a row for each value of a field of the jobs, and one for all jobs."""
    columns = {'over the peer': lambda r: r['ratios'].get('ours')}
    if any('baseline' in r for r in records):
        columns['baseline over the peer'] = lambda r: r['ratios'].get('baseline')
        columns['over the baseline'] = lambda r: compare_with_baseline(r) if 'baseline' in r else None
    groups = {value: [r for r in records if r['job'][field] == value] for value in sorted({r['job'][field] for r in records})}
    rows = [[title, 'jobs', *columns], ['---'] * (2 + len(columns))]
    for name, chosen in {**groups, 'all': records}.items():
        rows.append([name, str(len(chosen)), *(format_median([x for x in map(ratio, chosen) if x is not None]) for ratio in columns.values())])
    return '\n'.join(f"| {' | '.join(row)} |" for row in rows)


def format_lengths(records):
    """Short and long jobs apart. A geometric mean shows small changes, but needs both runs to have finished."""
    has_baseline = any('baseline' in r for r in records)
    header = ["peer's time", 'jobs', 'over the peer', '90th percentile'] + ['over the baseline, geometric mean'] * has_baseline
    rows = [header, ['---'] * len(header)]
    for name, is_long in ((f'up to {LONG_SECONDS} s', False), (f'over {LONG_SECONDS} s', True)):
        chosen = [r for r in records if r['ratios'] and (r['peer']['seconds'] > LONG_SECONDS) == is_long]
        ratios = [r['ratios']['ours'] for r in chosen]
        changes = [compare_with_baseline(r) for r in chosen if 'baseline' in r and np.isfinite(our_seconds(r) + our_seconds(r, 'baseline'))]
        ninetieth = f"{np.quantile(ratios, 0.9, method='higher'):.2f}".replace('inf', 'failed') if ratios else '–'
        mean = f'{np.exp(np.log(changes).mean()):.2f}' if changes else '–'
        rows.append([name, str(len(chosen)), format_median(ratios), ninetieth] + [mean] * has_baseline)
    return '\n'.join(f"| {' | '.join(row)} |" for row in rows)


def summary_of(records):
    """Counts the jobs with an outcome that a median hides."""
    outcomes = {
        'failed, or reached the time limit': lambda r: our_seconds(r) == np.inf,
        "took over 3 times the peer's time + 0.3 s": lambda r: has_ratio(r) and our_seconds(r) > 3 * r['peer']['seconds'] + 0.3,
        "took over twice the peer's memory + 100 MB": lambda r: r['ours'].get('megabytes', 0) > 2 * r['peer'].get('megabytes', np.inf) + 100,
        'ended with a worse loss than the peer': has_worse_loss,
        'had a linear model that did not converge': lambda r: r['job']['model'] in jobs.LINEAR_MODELS and not jobs.has_converged(r['ours']),
        "had no peer that reached Perpetuum's loss, and so no ratio": lambda r: has_missed(r['peer']),
        'had no peer': lambda r: 'seconds' not in r['peer'],
    }
    if any('repeats' in r['job'] for r in records):
        outcomes["took over twice the peer's time + 6 ms"] = lambda r: our_seconds(r) > 2 * r['peer'].get('seconds', np.inf) + 0.006
    lines = [f'| {name} | {sum(map(applies, records))} |' for name, applies in outcomes.items()]
    return '\n'.join([f'| outcome | jobs, of {len(records)} |', '| --- | --- |', *lines])
