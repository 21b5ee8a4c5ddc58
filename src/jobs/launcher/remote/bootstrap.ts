// The package of code that is sent to a remote host, and the remote command that unpacks it: see protocol.ts.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { brotliCompress, constants } from 'node:zlib';
import { isError } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { encodeFrame } from './frames.ts';
import { helloMark } from './protocol.ts';

/**
 * Program text for `node -e '…'` in any shell: one line without single quotes, ! and backslash. Even an old Node must
 * be able to send the greeting.
 */
const program = [
  'const fs=require("fs"),os=require("os"),path=require("path"),url=require("url");',
  'let folder,code,hash,parts=[],size=0,toldMs=0;',
  'const unpack=(bytes)=>require("zlib").brotliDecompressSync(bytes);',
  // The last package stays in the user's private folder (src/base/private-folder.ts). Without one, it is sent every time.
  'const locate=()=>{const uid=process.geteuid?process.geteuid():-1;',
  'const own=path.join(os.tmpdir(),"perpetuum-"+uid);fs.mkdirSync(own,{recursive:true,mode:448});',
  'const stats=fs.lstatSync(own);',
  'if(stats.isDirectory()&&(uid<0||stats.uid===uid&&(stats.mode&63)===0))return path.join(own,"code.br")};',
  'try{code=unpack(fs.readFileSync(locate()));',
  'hash=require("crypto").createHash("sha256").update(code).digest("hex")}catch(error){}',
  // Removes the folder however this process ends, except on SIGKILL.
  'const quit=()=>process.exit(1);',
  'process.on("exit",()=>{if(folder)fs.rmSync(folder,{recursive:true,force:true})});',
  'for(const name of ["SIGINT","SIGTERM","SIGHUP"])process.on(name,quit);',
  // Batch schedulers send these as warnings. They must neither open Node's debugger nor end the process.
  'for(const name of ["SIGUSR1","SIGUSR2"])process.on(name,()=>{});',
  'const input=process.stdin;',
  'process.stdout.on("error",quit);',
  `const silence=setTimeout(quit,${limits.hostSilenceMs});`,
  'const boot=(all,end)=>{clearTimeout(silence);',
  // With the owner 0-0, the folder counts as stale once the agent stops touching it (src/base/stale-folders.ts).
  'folder=fs.mkdtempSync(path.join(os.tmpdir(),"perpetuum-host-0-0-"));',
  'if(end>4){const packed=all.subarray(4,end),temp=path.join(folder,"code.br");code=unpack(packed);',
  'try{fs.writeFileSync(temp,packed,{mode:384});fs.renameSync(temp,locate())}catch(error){}}',
  'const list=4+code.readUInt32LE(0);let at=list;',
  'for(const [name,bytes] of JSON.parse(code.toString("utf8",4,list))){',
  'const file=path.join(folder,name);',
  'fs.mkdirSync(path.dirname(file),{recursive:true,mode:448});',
  'fs.writeFileSync(file,code.subarray(at,at+bytes),{mode:384});at+=bytes}code=undefined;',
  'input.off("data",take);input.pause();',
  'const entry=path.join(folder,"build/dist/relay-actor.js");',
  'import(url.pathToFileURL(entry).href).then((relay)=>{',
  'input.off("end",quit);input.off("error",quit);relay.serve({folder,rest:all.subarray(end)})',
  '}).catch((error)=>{console.error(error);quit()})};',
  'const take=(part)=>{parts.push(part);size+=part.length;silence.refresh();',
  `if(Math.abs(Date.now()-toldMs)>=${limits.aliveMs}){toldMs=Date.now();`,
  `process.stdout.write(Buffer.from("${encodeFrame({ kind: 'alive' }).toString('hex')}","hex"))}`,
  'if(size<4)return;',
  'if(parts[0].length<4)parts=[Buffer.concat(parts)];',
  'const end=4+parts[0].readUInt32LE(0);',
  'if(size>=end){const all=Buffer.concat(parts);parts=[];boot(all,end)}};',
  'input.on("data",take);input.on("end",quit);input.on("error",quit);',
  'const cores=os.availableParallelism?os.availableParallelism():os.cpus().length;',
  'const hello={node:process.versions.node,cores,code:hash};',
  `console.log(os.EOL+"${helloMark}"+JSON.stringify(hello));`,
].join('');

export const remoteCommand = `node -e '${program}'`;

/** True for files of the package that are sent to other hosts: not tests, source maps, and the library that users import. */
function isShipped(name: string): boolean {
  return /\.c?js$/.test(name) && !/\.(test|bench)\.js$|^(index|tab|embedded)\./.test(name);
}

function u32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

export type CodePackage = {
  readonly hash: string;
  /** What a host is sent that has the package with the hash `kept`. */
  encode(kept: string | undefined): Promise<Buffer>;
};

/** The bundles share most of their code, which only a large window finds. A higher quality takes longer than it saves. */
const compression = {
  params: { [constants.BROTLI_PARAM_QUALITY]: 4, [constants.BROTLI_PARAM_LGWIN]: 24 },
};

function createPackage(block: Buffer): CodePackage {
  const hash = createHash('sha256').update(block).digest('hex');
  const compress = async () => {
    const packed = await promisify(brotliCompress)(block, compression);
    return Buffer.concat([u32(packed.length), packed]);
  };
  let encoded: Promise<Buffer> | undefined;
  return {
    hash,
    encode: (kept) => (kept === hash ? Promise.resolve(u32(0)) : (encoded ??= compress())),
  };
}

/**
 * Packs this version's code into one block: the files next to `hostEntry`, the kernels, and package.json. The code
 * always goes into build/dist, because its files find each other by relative paths.
 * @throws ERR_CONFIG if the package cannot be read
 */
export function packCode(hostEntry: URL): CodePackage {
  const dist = fileURLToPath(new URL('.', hostEntry));
  const wasm = fileURLToPath(new URL('../wasm/', hostEntry));
  const manifest = fileURLToPath(new URL('../../package.json', hostEntry));
  try {
    const files = [
      ['package.json', manifest] as const,
      ...readdirSync(dist)
        .filter(isShipped)
        .map((name) => [`build/dist/${name}`, join(dist, name)]),
      ...readdirSync(wasm)
        .filter((name) => name.endsWith('.wasm'))
        .map((name) => [`build/wasm/${name}`, join(wasm, name)]),
    ] as readonly (readonly [string, string])[];
    const bodies = files.map(([, path]) => readFileSync(path));
    const list = Buffer.from(JSON.stringify(files.map(([name], i) => [name, bodies[i]?.length])));
    return createPackage(Buffer.concat([u32(list.length), list, ...bodies]));
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause);
    const rule = `the package cannot be read: ${reason}\nreinstall perpetuum, or run npm run build`;
    throw new SystemError('ERR_CONFIG', rule, { cause });
  }
}

/** Path of `hostEntry` in the package. */
export function entryName(hostEntry: URL): string {
  return basename(fileURLToPath(hostEntry));
}
