// The advice in messages that depends on the operating system: its variables, limits and commands. Commands for Windows
// work in PowerShell and in cmd, unless they say otherwise.

const posix = {
  /** The variable that `os.tmpdir` reads. */
  tempVariable: 'TMPDIR',
  fileSize: 'see ulimit -f',
  openFiles: 'raise ulimit -n',
  threads: 'raise ulimit -u, or pids.max of the container',
  addressSpace:
    'raise the limit on address space: ulimit -v unlimited; where that is not allowed, ' +
    'NODE_OPTIONS=--disable-wasm-trap-handler needs half as much and runs slower',
  largerHeap: 'NODE_OPTIONS=--max-old-space-size=8192',
  createSecret: 'head -c 32 /dev/urandom > secret; chmod 600 secret',
  copySshKey: 'ssh-copy-id HOST',
  pipeData: 'unzip -p data.zip a.csv | perpetuum train mlr -',
  extractZip: 'extract it, or pipe one file in: unzip -p FILE NAME | perpetuum … -',
  unpackLzma: 'xz --format=lzma -dc FILE > data',
  convertFfm: "with sed -E 's/,/ /g; s/[0-9]+:([0-9]+:)/\\1/g' FILE > FILE.libsvm",
  download: (url: string) => `pipe the data in: curl -s ${url} | perpetuum train mlr -`,
  /** `command` prints AWS credentials. */
  exportCredentials: (command: string) => `eval "$(${command} --format env)"`,
};

const windows: typeof posix = {
  tempVariable: 'TEMP',
  fileSize: 'use an NTFS or exFAT drive',
  openFiles: 'close some',
  threads: 'close other programs',
  // Reserved memory counts as used here, while elsewhere it takes only address space.
  addressSpace: 'close other programs, or let Windows manage the size of its paging file',
  largerHeap: 'set the environment variable NODE_OPTIONS to --max-old-space-size=8192',
  createSecret: `node -e "fs.writeFileSync('secret', require('crypto').randomBytes(32), {mode: 0o600})"`,
  copySshKey: 'add your public key to .ssh/authorized_keys there',
  pipeData: 'type a.csv | perpetuum train mlr -',
  extractZip: 'extract it: tar -xf FILE',
  unpackLzma: '7z x FILE',
  convertFfm: 'by removing each `field:`, and replacing commas by spaces',
  download: (url) => `download it first: curl.exe -o FILE "${url}"`,
  exportCredentials: (command) =>
    `${command} --format powershell | Invoke-Expression in PowerShell`,
};

export const advice = process.platform === 'win32' ? windows : posix;
