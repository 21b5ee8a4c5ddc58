// One module with all kernels. A kernel is a plain function of dimensions and byte offsets into the shared memory.
// The module has no state: build/kernels/compile.mjs explains why, and checks it.
export * from './linalg/vector';
export * from './linalg/vector64';
export * from './linalg/rows';
export * from './linalg/reduce';
export * from './linalg/sparse-row';
export { gemm_pack, gemm_pack_rows, gemm } from './linalg/gemm';
export { gemm_sparse } from './linalg/gemm-sparse';
export * from './linalg/gemm-strided';
export * from './linalg/products';
export * from './linalg/basis';
export { symmetric_eigen } from './linalg/eigen';
export * from './linalg/leading-eigen';
export * from './linalg/covariance';
export * from './linalg/cholesky';
export { directory_dense, directory_csr, directory_shuffle, directory_entries, directory_gather, csr_count_columns, columns_moments, row_dense, row_pairs, rows_distances } from './data';
export * from './linear/columns';
export * from './linear/consensus';
export { dual_select, dual_shuffle, dual_moments, dual_copy } from './dual/batch';
export * from './dual/scalar';
export * from './dual/multiclass';
export * from './linear/gram';
export * from './linear/block';
export * from './linear/phases';
export * from './linear/lasso';
export * from './linear/non-empty';
export * from './linear/standardize';
export * from './linear/orthant';
export * from './linear/active-rows';
export * from './linear/weights';
export { mlr_gradient, mlr_evaluate, mlr_sgd_step, batch_columns } from './models/softmax';
export * from './primal/features';
export * from './primal/fields';
export * from './primal/gram';
export * from './primal/losses';
export * from './primal/products';
export * from './primal/sweep';
export * from './models/rbf';
export * from './models/kmeans';
export * from './models/kmeans-dense';
export { kmeans_compare, kmeans_measure, kmeans_sum_dense } from './models/kmeans-rows';
export { codes_descend, codes_extrapolate, codes_extrapolate_positive, codes_gram, codes_moments, codes_penalty, codes_scale } from './models/codes';
export { codes_settle } from './models/codes-newton';
export * from './models/atoms';
export * from './models/pairs';
export * from './models/divergence';
export { mf_block, mf_block_error, mf_predict } from './models/mf';
export * from './models/mf-grid';
export * from './models/mf-columns';
export * from './models/mf-warm-start';
export * from './models/mf-near';
export * from './models/mf-choices';
export { mf_liked, mf_rare } from './models/mf-liked';
export { mf_rows, mf_moments, mf_rows_error } from './models/mf-rows';
export { mf_rows_cg } from './models/mf-cg';
export * from './models/mf-top';
export { parse_libsvm } from './parse/libsvm';
export { parse_ratings } from './parse/ratings';
export { parse_named_ratings } from './parse/named-ratings';
export {
  pairs_add, pairs_count, pairs_facts, pairs_keep, pairs_mark, pairs_place, pairs_route, pairs_starts, pairs_turn,
  pairs_update,
} from './parse/repeated';
export {
  ids_integers, ids_lines, ids_merge, ids_number, ids_places, ids_slots, ids_texts, ids_values,
  i32_count,
} from './parse/ids';
export { parse_csv } from './parse/csv';
export { image_add, image_add_wide, image_bytes, image_floats } from './parse/images';
export { date_read } from './parse/dates';
export { column_from_codes, column_from_values, column_trim, columns_from_matrix } from './parse/columns';
export { csr_check, rows_import } from './parse/matrices';
export { text_lines, table_split } from './parse/split';
export { table_words, table_encode } from './parse/encode';
export { table_profile } from './parse/profile';
export {
  table_know, table_fill_rows, table_fill_entries, table_sums, table_weigh,
  table_weighted_rows, table_weighted_entries,
} from './parse/table';
export * from './parse/convert';
export * from './parse/matrix';
export { parse_documents, parse_text } from './parse/text';
export { text_bag, words_intern, word_documents, word_select } from './parse/words';
export { parse_bags, bag_rows, bag_empty, i32_total } from './parse/bags';
export { text_oddities } from './parse/text-flags';
export { owners_mark, owners_count, owners_place, owners_renumber, owners_mask } from './wire/owners';
export * from './wire/scatter';
export * from './wire/marks';
export * from './wire/collectives';
export * from './wire/rows';
export * from './wire/halves';
export { rows_outside, rows_sequence, rows_within, rows_distinct, rows_find } from './tables/lists';
export * from './tables/access';
export * from './tables/batch';
export * from './tables/cache';
export * from './tables/optimizers';
export { edits_index, edits_subtract, i32_look_up, rows_add_adaptive } from './tables/edits';
export {
  replica_apply, replica_audit, replica_histogram, replica_measure, replica_merge, replica_pack, replica_reconcile, replica_sort, replica_stamp,
  rows_locate,
} from './tables/replicas';
export { lda_begin, lda_sample } from './lda/sample';
export * from './lda/proposals';
export * from './lda/build';
export * from './lda/likelihood';
export * from './lda/pack';
export * from './lda/warm-start';
export { medlda_open, medlda_sample } from './medlda/sample';
export * from './medlda/weights';
export * from './medlda/tables';
export * from './topics/sampling';
export * from './topics/words';
export { topics_longest, topics_periods, topics_typical } from './topics/documents';
export { trees_values, trees_sample, trees_cuts, trees_bins, trees_transpose, trees_weights } from './trees/bins';
export { trees_score } from './trees/walk';
export { trees_score_sparse } from './trees/walk-sparse';
export { shap_add, shap_gather, shap_prepare, shap_score } from './trees/shap';
export { trees_compile, trees_inputs } from './trees/compile';
export { trees_quantize } from './trees/quantized';
export { trees_score_compiled } from './trees/walk-compiled';
export { trees_classes, trees_numbers } from './trees/predict';
export { forest_begin, forest_grow } from './trees/forest';
export * from './trees/gradients';
export { boost_fill, boost_merge, boost_pack } from './trees/histograms';
export { boost_part, boost_rows } from './trees/partition';
export { boost_find } from './trees/find';
export { grower_begin, grower_run } from './trees/grower/run';
export { sparse_bins, sparse_column, sparse_fill, sparse_open, sparse_rest, sparse_turn } from './trees/sparse';
export { rank_pairs, rank_score } from './trees/rank';
export {
  isolation_find, isolation_gather, isolation_grow, isolation_label, isolation_list, isolation_mark, isolation_scores,
} from './trees/isolation';
export * from './models/fm';
export * from './models/fm-layout';
export * from './models/fm-update';
export { near_entries, near_search_sparse } from './models/near-sparse';
export { near_search_tree } from './models/near-tree';
export { near_scale, near_search, near_votes, near_shares } from './models/neighbours';
export * from './nets/layers';
export * from './nets/losses';
export * from './nets/steps';
export { net_move } from './nets/augmentation';
export { net_normalize, net_normalize_back, net_sums } from './nets/normalize';
export { net_conv, net_conv_back, net_conv_gradient, net_pool, net_pool_back, net_unpool } from './nets/windows';
export { net_winograd, net_winograd_gradient } from './nets/winograd';
