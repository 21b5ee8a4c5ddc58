# The peers of the jobs with planted structure. They get parsed and scaled data, where Perpetuum gets a file.
import lightgbm
import numpy
from scipy import sparse
from sklearn import decomposition, linear_model, metrics, neighbors
from sklearn.feature_extraction.text import TfidfTransformer
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder


def count_words(documents, words):
    rows = numpy.repeat(numpy.arange(len(documents)), [len(document) for document in documents])
    columns = [word for document in documents for word in document]
    return sparse.csr_matrix((numpy.ones(len(rows)), (rows, columns)), shape=(len(documents), words))


def lda(train, test, words, topics):
    model = decomposition.LatentDirichletAllocation(topics, random_state=1).fit(count_words(train, words))
    return [model.components_, model.transform(count_words(test, words))]


def medlda(train, test, labels, words):
    model = make_pipeline(TfidfTransformer(), linear_model.LogisticRegression(C=10))
    return model.fit(count_words(train, words), labels).predict(count_words(test, words))


def fm(train, test, labels, areClicks):
    """The better of a linear model and LightGBM, by the last fifth of the rows."""
    X, y, end = numpy.array(train), numpy.array(labels), len(train) * 4 // 5
    linear = make_pipeline(OneHotEncoder(handle_unknown='ignore'), linear_model.LogisticRegression(C=0.3) if areClicks else linear_model.Ridge(3))
    trees = (lightgbm.LGBMClassifier if areClicks else lightgbm.LGBMRegressor)(n_jobs=1, verbose=-1)
    linear.fit(X[:end], y[:end])
    stop = lightgbm.early_stopping(10, verbose=False)
    trees.fit(X[:end], y[:end], categorical_feature=list(range(X.shape[1])), eval_set=[(X[end:], y[end:])], callbacks=[stop])

    def predict(model, rows):
        return model.predict_proba(rows)[:, 1] if areClicks else model.predict(rows)

    best = min(linear, trees, key=lambda model: metrics.mean_squared_error(y[end:], predict(model, X[end:])))
    return predict(best, numpy.array(test))


def dml(rows, labels):
    """Its time grows with the square of the rows, so it gets at most 1,000."""
    count = min(len(labels), 1000)
    model = neighbors.NeighborhoodComponentsAnalysis(max_iter=20, random_state=1)
    return model.fit(rows[:count], labels[:count]).transform(rows)


def sparse_coding(rows, atoms):
    model = decomposition.MiniBatchDictionaryLearning(atoms, alpha=0.2, fit_algorithm='cd', max_iter=10, batch_size=128, random_state=1)
    return model.fit(numpy.array(rows)).components_


def answer(request):
    return globals()[request.pop('model').replace('-', '_')](**request)
