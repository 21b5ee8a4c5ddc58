"""The peers of mf: truncated SVD of the pairs for ranking (Cremonesi et al. 2010), and ridge ALS with biases for ratings."""
import numpy as np
from scipy.sparse import csr_matrix
from sklearn.decomposition import TruncatedSVD


def fit_side(own, other, residuals, rows, size):
    """Rows [bias, factors] by ridge regression on the rows of the other side."""
    x = np.hstack([np.ones((len(rows), 1)), rows[:, 1:]])[other]
    member = csr_matrix((np.ones(len(own)), (own, np.arange(len(own)))), (size, len(own)))
    width = x.shape[1]
    gram = (member @ (x[:, :, None] * x[:, None, :]).reshape(len(x), -1)).reshape(size, width, width)
    target = member @ (x * (residuals - rows[other, 0])[:, None])
    return np.linalg.solve(gram + 5 * np.eye(width), target[..., None])[..., 0]


def predict_ratings(request, users, items, shape):
    ratings = np.array(request["ratings"], float)
    mean, unit = ratings.mean(), ratings.std() or 1
    q = np.random.default_rng(0).normal(0, 0.1, (shape[1], 9))
    for _ in range(8):
        p = fit_side(users, items, (ratings - mean) / unit, q, shape[0])
        q = fit_side(items, users, (ratings - mean) / unit, p, shape[1])
    p, q = p[request["testUsers"]], q[request["testItems"]]
    return np.clip(mean + unit * (p[:, 0] + q[:, 0] + (p[:, 1:] * q[:, 1:]).sum(1)), ratings.min(), ratings.max())


def answer(request):
    users, items, shape = np.array(request["users"]), np.array(request["items"]), tuple(request["shape"])
    if "ratings" in request:
        return predict_ratings(request, users, items, shape)
    pairs = (csr_matrix((np.ones(len(users)), (users, items)), shape) > 0).astype(float)
    basis = TruncatedSVD(min(8, shape[1] - 1), random_state=0).fit(pairs).components_
    own = pairs[request["testUsers"]].toarray()
    # The popularity breaks ties, as those of a user without pairs.
    scores = own @ basis.T @ basis + 1e-9 * np.asarray(pairs.sum(0))
    return np.argsort(np.where(own > 0, np.inf, -scores), axis=1)[:, :10]
