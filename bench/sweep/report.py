"""Formats the comparison with the peers. A record has a job, our result and the peer's."""
import numpy as np

import jobs
import lists

HEADER = '| job | ours, s | peer, s | ratio | added MB, ours / peer | loss, ours / peer | passes |\n' + '| --- ' * 7 + '|'


def line_of(record):
    ours, peer = record['ours'], record['peer']
    seconds = lambda r: '>' * bool(r.get('capped') or r.get('missed')) + f"{r.get('seconds', np.nan):.{4 if 'repeats' in record['job'] else 2}f}"
    both = lambda key, form: ' / '.join(format(r[key], form) if key in r else '–' for r in (ours, peer))
    state = ours.get('error') or f"{ours.get('passes', '')}" + ', not converged' * (ours.get('converged') is False)
    ratio = ', '.join(f'{side} ' * (side != 'ours') + f'{value:.3f}' for side, value in record['ratios'].items()) or '–'
    cells = [jobs.name_of(record['job']), seconds(ours), f"{seconds(peer)} {peer.get('name', '')}", ratio,
             both('megabytes', '.0f'), both('loss', '.6g') + ', worse' * has_worse_loss(record), state]
    return '| ' + ' | '.join(cells).replace('nan', '–') + ' |'


def our_seconds(record, side='ours'):
    """A job that failed or reached its limit counts as infinitely slow."""
    return np.inf if record[side].get('capped') else record[side].get('seconds', np.inf)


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


def summary_of(records):
    def median_row(name, limit, chosen, side='ours'):
        ratios = [r['ratios'][side] for r in chosen if side in r['ratios']] or [np.nan]
        result = f'{np.median(ratios):.2f} (worst {max(ratios):.2f})'.replace('nan', '–')
        return f'median ratio, {name}', f'at most {limit}', result, np.median(ratios) <= limit

    def count_row(name, applies):
        ids = [r['job']['id'] for r in records if applies(r)]
        return name, '0', f"{len(ids)}: {', '.join(ids)}" if ids else '0', not ids

    rows = [median_row('all jobs', 0.7, records)]
    if any('wide' in r for r in records):
        rows.append(median_row('all jobs, wide tiles', 0.6, records, 'wide'))
    for model in dict.fromkeys(r['job']['model'] for r in records):
        rows.append(median_row(model, 2.0 if model in ('pca', 'dnn') else 1.0 if model in lists.THIRD else 1.3, [r for r in records if r['job']['model'] == model]))
    for shape in jobs.DENSE_SHAPES:
        if chosen := [r for r in records if r['job']['data'] == shape]:
            rows.append(median_row(shape, 1.3, chosen))
    rows += [
        count_row("above 3 times the peer's time + 0.3 s", lambda r: our_seconds(r) > 3 * r['peer'].get('seconds', np.inf) + 0.3),
        count_row("above twice the peer's memory + 100 MB", lambda r: r['ours'].get('megabytes', 0) > 2 * r['peer'].get('megabytes', np.inf) + 100),
        count_row("loss worse than the peer's", has_worse_loss),
        count_row('failed or reached the limit', lambda r: our_seconds(r) == np.inf),
        count_row('linear, not converged', lambda r: r['job']['model'] in jobs.LINEAR_MODELS and not jobs.has_converged(r['ours'])),
        count_row('no peer', lambda r: 'seconds' not in r['peer']),
    ]
    if any('repeats' in r['job'] for r in records):
        rows.append(count_row("above twice the peer's time + 6 ms", lambda r: our_seconds(r) > 2 * r['peer'].get('seconds', np.inf) + 0.006))
    lines = [f"| {name} | {target} | {result} | {'yes' if met else 'no'} |" for name, target, result, met in rows]
    return '\n'.join([f'| {len(records)} jobs | target | result | met |', '| --- ' * 4 + '|', *lines])
