"""Two tables of linear jobs without peers: warm starts from the solution, and jobs that differ by one row, column or class."""
import jobs

WARM_RATIO, PAIR_RATIO = 1 / 3, 1.5


def list_pairs(seed):
    """Yields (job, the size that grows by one). The larger job's data is built, and the smaller job gets a part of it."""
    variants = [('logistic', 'defaults'), ('logistic', 'l1'), ('mlr', 'defaults'), ('svm', 'defaults'), ('svm', 'hinge'),
                ('svr', 'defaults'), ('elastic-net', 'defaults'), ('elastic-net', 'ridge')]
    for model, option in variants:
        def job(data, rows, columns, classes=4 if model == 'mlr' else 2 * (not jobs.is_regression(model, option))):
            return dict(id='pair', model=model, option=option, data=data, trait='plain', rows=rows, columns=columns,
                        per_row=20, classes=classes, seed=seed)
        for columns in (512, 1024, 4096, 16384):
            yield job('medium' if columns <= 1024 else 'wide', 3000000 // columns, columns + 1), 'columns'
            yield job('sparse', 40000, columns + 1), 'columns'
        yield job('square', 1001, 1000), 'rows'
        for classes in (3, 33) * (model in ('mlr', 'svm')):
            yield job('medium', 5000, 100, classes), 'classes'
            yield job('sparse', 10000, 5000, classes), 'classes'


def shrink(job, data, size):
    """Drops the last row or column, or merges the last two classes."""
    job = {**job, size: job[size] - 1}
    X, y, weights, test, test_y = data
    rows, columns = job['rows'], job['columns']
    return job, (X[:rows, :columns], y[:rows].clip(max=job['classes'] - 1) if size == 'classes' else y[:rows], weights,
                 test[:, :columns], test_y)


def print_table(title, header, rows, limit):
    """`rows` yields (name, seconds, ratio, whether all runs converged)."""
    print(f'## {title}\n\n| job | {header} | ratio |\n|---|---|---|')
    met = []
    for name, seconds, ratio, converged in rows:
        met.append(converged and ratio <= limit)
        times = ' / '.join(f'{value:.2f}' for value in seconds)
        print(f"| {name} | {times} | {ratio:.2f}{', not converged' * (not converged)} |".replace('nan', '–'), flush=True)
    print(f'\n{sum(met)} of {len(met)} converged with a ratio of at most {limit:.2g}')


def warm_starts(chosen, run):
    """Both fits run in one process, so the warm one finds its kernels compiled."""
    def rows():
        for job in chosen:
            if job['model'] in jobs.LINEAR_MODELS and job['option'] not in ('cv', 'spill'):
                result = run(dict(job, restart=True), jobs.build(job, None))
                cold, warm = (result.get(key, float('nan')) for key in ('earlierSeconds', 'seconds'))
                yield jobs.name_of(job), (cold, warm), warm / cold, jobs.has_converged(result)
    print_table('Warm starts from the solution', 'cold / warm, s', rows(), WARM_RATIO)


def pairs(chosen, run):
    """Rows and columns take three sizes, since a threshold may be on either side of a round number."""
    def rows():
        for job, size in chosen:
            cases = [(job, jobs.build(job, None))]
            for _ in range(1 if size == 'classes' else 2):
                cases.insert(0, shrink(*cases[0], size))
            results = [run(*case) for case in cases]
            seconds = [result.get('seconds', float('nan')) for result in results]
            name = f"{jobs.name_of(job)}: {' / '.join(str(case[size]) for case, _ in cases)} {size}"
            yield name, seconds, max(b / a for a, b in zip(seconds, seconds[1:])), all(map(jobs.has_converged, results))
    print_table('One more row, column or class', 's', rows(), PAIR_RATIO)
