# An image of Perpetuum, for `docker run` and `perpetuum launch --kubernetes`.
# The build context is the package's folder: node_modules/perpetuum, or a clone after `npm run build`.
FROM node:26-slim
# In /node_modules, so that a custom algorithm in any folder can import 'perpetuum'.
WORKDIR /node_modules/perpetuum
COPY package.json LICENSE NOTICE ./
COPY build/perpetuum.mjs build/
COPY build/dist build/dist
COPY build/wasm build/wasm
RUN chmod -R a+rX . && chmod a+x build/perpetuum.mjs \
 && ln -s "$PWD/build/perpetuum.mjs" /usr/local/bin/perpetuum \
 && install -d -o 1000 -g 1000 /data
USER 1000:1000
WORKDIR /data
ENTRYPOINT ["/usr/local/bin/perpetuum"]
