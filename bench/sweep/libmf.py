"""Calls LIBMF's shared library, whose path is in LIBMF_LIBRARY."""
import os
from ctypes import CDLL, POINTER, Structure, byref, c_bool, c_float, c_int, c_longlong, c_void_p

import numpy as np

PATH = os.environ.get('LIBMF_LIBRARY')
ONE_CLASS = 12


class Problem(Structure):
    _fields_ = [('users', c_int), ('items', c_int), ('count', c_longlong), ('ratings', c_void_p)]


class Parameters(Structure):
    _fields_ = [(name, kind) for kind, names in [
        (c_int, 'loss rank threads bins epochs'), (c_float, 'user_l1 user_l2 item_l1 item_l2 rate alpha c'), (c_bool, 'nmf quiet copy'),
    ] for name in names.split()]


def fit(pairs, y, **settings):
    """Returns a function that predicts pairs."""
    library = CDLL(PATH)
    library.mf_get_default_param.restype, library.mf_train.restype, library.mf_predict.restype = Parameters, POINTER(c_int), c_float
    parameters = library.mf_get_default_param()
    for name, value in dict(settings, quiet=True, copy=False).items():
        setattr(parameters, name, value)
    ratings = np.rec.fromarrays([*pairs.T, y], formats='i4,i4,f4')
    problem = Problem(pairs[:, 0].max() + 1, pairs[:, 1].max() + 1, len(y), ratings.ctypes.data)
    model = library.mf_train(byref(problem), parameters)
    return lambda test: np.array([library.mf_predict(model, user, item) for user, item in test.tolist()])
