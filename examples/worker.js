// An edge worker that predicts churn for a customer posted as JSON. Train its model in the same folder:
//
//     perpetuum train logistic examples/data/customers.csv --out model
//     cp model/weights.safetensors model/weights.bin
//
// Cloudflare's bundler imports .bin files as binary data. With esbuild, use --bundle --format=esm
// --target=es2022 --loader:.bin=binary
import { open } from 'perpetuum/anywhere/tables';
import card from './model/model.json';
import weights from './model/weights.bin';

const model = open(card, weights);

export default {
  async fetch(request) {
    try {
      const customer = await request.json();
      const [, probability] = model.predictProba(customer);
      return Response.json({ churned: model.predict(customer), probability });
    } catch (error) {
      // Invalid JSON, or a missing column.
      return Response.json({ error: error.message }, { status: 400 });
    }
  },
};
