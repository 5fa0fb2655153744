// test/servers/killed-job.long.test.ts has the commands that store these copies on hosts.

import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Decrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import test, { type ExecutionContext } from 'ava';
import { ciphertextOf, parseDirCopyHeader } from '../../../wizard/dir/dir-copy.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { updateState } from '../../../wizard/dir/state.ts';
import { storeCopyAhead } from '../../../wizard/members/runtime/dir-copies.ts';
import type { CopyStore } from '../../../wizard/members/runtime/runtime.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';

async function createAdmin(name: string) {
  const identity = await generateX25519Identity();
  return { identity, entry: `{ name: ${name}, key: ${await identityToRecipient(identity)} }` };
}

/** A shared DIR, and two hosts that have its first copy. Those named in `full` accept no other. */
async function shared(t: ExecutionContext, full: readonly string[] = []) {
  const [dir, ann] = [temporaryFolder(t), await createAdmin('ann')];
  const planFile = join(dir, 'quorate.yaml');
  await writeFile(
    planFile,
    `version: 1
cluster: { name: demo, run: systemd }
members: [{ name: m1, host: 127.0.0.1, clientPort: 1, peerPort: 2 }]
admins: [${ann.entry}]
`,
  );
  const [fingerprint = ''] = /SHA256:\S+/.exec((await runHere(['apply', '--dir', dir])).stderr) ?? [];
  const first = await readFile(join(dir, 'backups/demo.copy'));
  const copies = new Map<string, Buffer>(['m1', 'm2'].map((name) => [name, first]));
  const hosts: CopyStore = {
    readHeaders: async () => new Map([...copies].map(([name, copy]) => [name, parseDirCopyHeader(copy)])),
    async storeCopy(copy, names) {
      const stored = names.filter((name) => !full.includes(name));
      for (const name of stored) copies.set(name, copy);
      return { stored, failures: names.flatMap((name) => (full.includes(name) ? new Error(`${name}: no space`) : [])) };
    },
  };
  return {
    dir,
    ann,
    fingerprint,
    copies,
    sequences: () => [...copies.values()].map((copy) => parseDirCopyHeader(copy)?.sequence),
    store: (folder = dir) =>
      storeCopyAhead({ dir: folder, dirState: onDisk(folder), signal: new AbortController().signal }, hosts),
    /** A pending edit alone is no change of DIR, so this also writes the state. */
    async edit(from: string, to: string): Promise<void> {
      await writeFile(planFile, (await readFile(planFile, 'utf8')).replace(from, to));
      await updateState(onDisk(dir), (sections) => ({ ...sections, hasRun: true }));
    },
  };
}

test('a copy in the middle of a command is stored only if DIR has changed, and can be pulled', async (t) => {
  const { ann, fingerprint, copies, sequences, store, edit } = await shared(t);
  await store();
  t.deepEqual(sequences(), [1, 1]);
  await edit('version: 1', 'version: 1 # edited');
  await store();
  await store();
  t.deepEqual(sequences(), [2, 2]);

  const folder = temporaryFolder(t);
  const [key, copy, other] = [join(folder, 'key.txt'), join(folder, 'dir.copy'), join(folder, 'other')];
  await writeFile(key, `${ann.identity}\n# ${fingerprint}\n`);
  await writeFile(copy, copies.get('m2') ?? '');
  t.like(await runHere(['pull', '--identity', key, '--from', copy, '--dir', other]), { code: 0 });
  t.regex(await readFile(join(other, 'quorate.yaml'), 'utf8'), /# edited/);
});

test('an administrator who is only a pending edit can not open a copy in the middle of a command', async (t) => {
  const { ann, copies, store, edit } = await shared(t);
  const eve = await createAdmin('eve');
  await edit(ann.entry, `${ann.entry}, ${eve.entry}`);
  await store();
  const copy = copies.get('m1') ?? Buffer.alloc(0);
  const header = parseDirCopyHeader(copy);
  t.is(header?.sequence, 2);
  const open = ({ identity }: typeof ann): Promise<Uint8Array> => {
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    return decrypter.decrypt((header && ciphertextOf(copy, header)) ?? Buffer.alloc(0));
  };
  await t.notThrowsAsync(open(ann));
  await t.throwsAsync(open(eve));
});

test('a new signing key is not created for a copy that a leaving administrator could open', async (t) => {
  const { dir, ann, sequences, store, edit } = await shared(t);
  await edit(ann.entry, (await createAdmin('bob')).entry);
  await rm(join(dir, 'signing.key'));
  await store();
  t.deepEqual(sequences(), [1, 1]);
  await t.throwsAsync(readFile(join(dir, 'signing.key')), { code: 'ENOENT' });
});

test('a copy in the middle of a command never replaces a newer one', async (t) => {
  const { dir, sequences, store, edit } = await shared(t);
  const older = temporaryFolder(t);
  await cp(dir, older, { recursive: true });
  await edit('version: 1', 'version: 1 # edited');
  await store();
  await updateState(onDisk(older), (sections) => ({ ...sections, hasRun: false }));
  await store(older);
  t.deepEqual(sequences(), [2, 2]);
});

test('one host is enough for a copy in the middle of a command', async (t) => {
  const { sequences, store, edit } = await shared(t, ['m1']);
  await edit('version: 1', 'version: 1 # edited');
  await store();
  await store();
  t.deepEqual(sequences(), [1, 2]);
});

test('a copy in the middle of a command fails if no host accepts it', async (t) => {
  const { store, edit } = await shared(t, ['m1', 'm2']);
  await edit('version: 1', 'version: 1 # edited');
  await t.throwsAsync(store(), { code: 'host-failed', message: /no host can store the copy of DIR: m1: no space/ });
});
