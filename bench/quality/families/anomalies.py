"""scikit-learn's anomaly scores for anomalies.ts, on standardized numbers and the most frequent shops, one-hot encoded."""
import numpy as np
from sklearn.ensemble import IsolationForest
from sklearn.mixture import GaussianMixture
from sklearn.preprocessing import OneHotEncoder, StandardScaler


def answer(request):
    train, test = request["train"], request["test"]
    rows = train + test
    numbers = np.array([[value for name, value in row.items() if name != "shop"] for row in rows])
    X = StandardScaler().fit(numbers[: len(train)]).transform(numbers)
    if "shop" in rows[0]:
        shops = np.array([[str(row["shop"])] for row in rows])
        encoder = OneHotEncoder(max_categories=32, handle_unknown="infrequent_if_exist", sparse_output=False)
        X = np.hstack([X, encoder.fit(shops[: len(train)]).transform(shops)])
    model = {"IsolationForest": IsolationForest, "GaussianMixture": GaussianMixture}[request["model"]]
    return model(random_state=0).fit(X[: len(train)]).score_samples(X[len(train) :])
