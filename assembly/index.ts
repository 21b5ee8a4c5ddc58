// One module with all kernels. A kernel is a plain function of dimensions and byte offsets into the shared memory.
// The module has no state: build/kernels.mjs explains why, and checks it.
export * from './linalg/vector';
export * from './linalg/vector64';
export * from './linalg/rows';
export * from './linalg/reduce';
export * from './linalg/sparse-row';
export { gemm_pack, gemm_pack_rows, gemm } from './linalg/gemm';
export { gemm_sparse } from './linalg/gemm-sparse';
export * from './linalg/products';
export * from './linalg/basis';
export { symmetric_eigen } from './linalg/eigen';
export * from './linalg/leading-eigen';
export * from './linalg/covariance';
export { gram_correlate, cholesky, cholesky_solve_vector, cholesky_solve, cholesky_solve_columns } from './linalg/gram';
export { directory_dense, directory_csr, directory_shuffle, directory_count, directory_entries, directory_gather, directory_weigh, csr_count_columns, columns_moments, row_dense, rows_distances } from './data';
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
export { mlr_gradient, mlr_evaluate, mlr_sgd_step, batch_columns } from './models/softmax';
export {
  softmax_gradient, softmax_curvature, softmax_product, softmax_moments,
} from './models/softmax64';
export * from './models/softmax-coordinates';
export * from './models/softmax-dual';
export * from './models/softmax-certificate';
export * from './logistic/rows';
export { losses_begin, losses_evaluate } from './logistic/losses';
export * from './logistic/ascent';
export * from './logistic/cycle';
export * from './logistic/violations';
export * from './logistic/centre';
export * from './logistic/fields';
export * from './primal/features';
export * from './primal/gram';
export * from './primal/losses';
export * from './primal/products';
export { logistic_gram, gram_square, f32_widen } from './logistic/gram';
export {
  margin_costs, margin_open, margin_ascent, margin_measure, weights_round, weights_narrow, weights_map,
} from './margin/ascent';
export * from './margin/classes';
export { interior_begin, interior_system, interior_foretell, interior_step, interior_end } from './margin/interior';
export * from './margin/newton';
export * from './margin/crammer-singer';
export * from './margin/rbf';
export * from './margin/replica';
export { list_close } from './margin/order';
export * from './models/kmeans';
export * from './models/kmeans-dense';
export { codes_descend, codes_gram, codes_penalty, codes_scale } from './models/codes';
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
export { column_from_codes, column_from_values, column_trim } from './parse/columns';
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
export { trees_compile, trees_inputs } from './trees/compile';
export { trees_quantize } from './trees/quantized';
export { trees_score_compiled } from './trees/walk-compiled';
export { trees_classes, trees_numbers } from './trees/predict';
export { forest_begin, forest_grow } from './trees/forest';
export * from './trees/gradients';
export { boost_fill, boost_merge, boost_pack } from './trees/histograms';
export { boost_part, boost_rows } from './trees/partition';
export { boost_find } from './trees/find';
export { boost_begin, boost_grow } from './trees/grow-local';
export { sparse_bins, sparse_column, sparse_fill, sparse_open, sparse_rest, sparse_turn } from './trees/sparse';
export { rank_pairs, rank_score } from './trees/rank';
export { near_entries, near_listed, near_turn } from './models/near-sparse';
export { near_scale, near_find, near_votes, near_shares } from './models/neighbours';
export * from './nets/layers';
export * from './nets/losses';
export * from './nets/steps';
export { net_move } from './nets/augmentation';
export { net_normalize, net_normalize_back, net_sums } from './nets/normalize';
export { net_conv, net_conv_back, net_conv_gradient, net_pool, net_pool_back, net_unpool } from './nets/windows';
export { net_winograd, net_winograd_gradient } from './nets/winograd';
