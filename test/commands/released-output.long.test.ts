// Scripts read stdout, exit codes, the fields of JSON and a few lines of stderr. All are as in the last release.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { temporaryFolder } from '../support/folders.js';
import { execute } from '../support/programs.js';
import { main } from '../support/quorate.js';
import { releasedMain } from '../support/released.js';
import { asRoot } from '../support/required-tools.js';

const lines = `init --members 1 --key-type ecdsa-p256
status --json
user add ann --readwrite /shop/
user add ann --readwrite /shop/
user add bob cy --role app-writer --password --until 30d
user add dee --read /d/ --pack dee.kit
user add eve --read /e/ --json
user grant ann --read /billing/
user grant ann app-writer --json
user revoke ann --read /billing/
user revoke ann app-writer --json
user grant ann typo
user passwd bob
user passwd bob --json
user renew ann
user list --json
role add ops --read /ops/
role grant ops --read /more/ --json
role revoke ops --read /more/
role list
role remove ops
user remove cy
user remove eve --json
kv put /app/a 1 --as app
snapshot save a.db
snapshot save b.db --json
cert revoke dee
cert renew ann
cert renew --all --json
cert issue client tool --out tool
cert export ann --format pem --out exported
cert crl --renew
apply --set snapshot-count=5000
apply --json
plan --live
member add m2 127.0.0.1:22379 --json
member remove m2
snapshot restore a.db
snapshot restore a.db --json
bootstrap --json
invite kim --read /k/
invite lee --read /k/ --json
down
up --detach
down --json
init 192.0.2.1 --files-only --dir files`.split('\n');

const fieldsOf = (value: unknown): readonly string[] =>
  typeof value !== 'object' || value === null
    ? []
    : Object.entries(value).flatMap(([name, child]) => {
        const step = Array.isArray(value) ? '[]' : name;
        return [step, ...fieldsOf(child).map((field) => `${step}.${field}`)];
      });

const withoutRandomValues = (text: string): string =>
  text
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replace(/\b[\da-f]{32}\b/g, 'SERIAL')
    .replace(/(?<=\/join\/)[\w#-]+|(?<=sha256\/\/)[\w+/=]+|(?<=^code: |^passphrase of .*: )\S+/gm, 'SECRET');

const readByScripts = /^(code: |passphrase of |in a terminal: |without quorate: ).*/gm;

/** Both releases run in the same folder, each in a network of its own. */
async function runScript(folder: string, program: string) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const quorate = `${quoteShell(process.execPath)} ${quoteShell(program)}`;
  const commands = lines.map(
    (line) => `${quorate} ${line} --yes 2>stderr; printf '\\0%s\\0' $?; cat stderr; printf '\\0'`,
  );
  writeFileSync(join(folder, 'script.sh'), ['ip link set lo up', ...commands].join('\n'));
  const { stdout } = await execute('unshare', ['--net', 'sh', 'script.sh'], { cwd: folder, timeout: 1_800_000 });
  const parts = stdout.split('\0');
  return lines.map((line, at) => {
    const [output = '', code, stderr = ''] = parts.slice(3 * at);
    const isJson = line.includes('--json');
    return {
      line,
      code,
      stdout: isJson ? '' : withoutRandomValues(output),
      fields: isJson ? [...new Set(fieldsOf(JSON.parse(output)))] : [],
      stderr: withoutRandomValues(stderr).match(readByScripts),
    };
  });
}

asRoot('etcdctl', 'unshare', 'ip').test('a script gets the same results as with 0.8.0', async (t: ExecutionContext) => {
  const folder = join(temporaryFolder(t), 'work');
  const released = await runScript(folder, await releasedMain('0.8.0'));
  const current = await runScript(folder, main);
  // Additional fields are compatible, and so is the line of `apply` that names the edited fields.
  const comparable = current.map((each, at) => ({
    ...each,
    stdout: each.stdout.replace(/^ +~ quorate\.yaml +has edits of .*\n/m, ''),
    fields: released[at]?.fields.filter((field) => each.fields.includes(field)),
  }));
  t.deepEqual(comparable, released);
  t.deepEqual(
    current.flatMap(({ line, code }) => (code === '0' ? [] : line)),
    ['user grant ann typo'],
  );
  t.true(current.some(({ stderr }) => stderr?.includes('code: SECRET')));
});
