import { resolve } from 'node:path';
import { type SnapshotStatus, snapshotStatus as statusOf } from '#cluster/snapshots';
import { counted, inMegabytes } from '../../../shown.js';
import { asRoot } from '../../../store/client.js';
import { saveSnapshot, snapshotName, snapshotSource } from '../../../store/snapshot-save.js';
import { usage } from '../../../usage.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

/** `quorate snapshot save` */
export async function snapshotSave(context: Context, { file, endpoint: asked, force, json }: Options): Promise<void> {
  const { terminal, dir, signal, now } = context;
  const plan = await readPlan(context);
  const path = resolve(typeof file === 'string' ? file : snapshotName(plan.cluster.name, now()));
  await asRoot(plan, dir, async (client) => {
    if (typeof asked === 'string') {
      checkEndpoint(asked, client.endpoints);
      // Checks that the member responds, because a snapshot may take minutes to begin.
      await client.status(asked, { signal });
    }
    const { endpoint, hasLeader } =
      typeof asked === 'string' ? { endpoint: asked, hasLeader: true } : await snapshotSource(client, signal);
    if (!hasLeader) terminal.warn('the cluster has no leader, so the latest writes may be missing');
    const progress = (done: number, whole: number | undefined): void =>
      terminal.progress(
        whole === undefined
          ? `waiting for ${endpoint} to create the snapshot`
          : `${inMegabytes(done)} of ${inMegabytes(whole)} from ${endpoint}`,
      );
    const status = await saveSnapshot({ client, endpoint, path, force: force === true, signal, progress });
    if (json === true) terminal.json({ file: path, endpoint, ...statusJson(status) });
    else terminal.result(path);
    const { revision, keys, size } = status;
    terminal.say(`revision ${revision}, ${counted(keys, 'key')}, ${inMegabytes(size)}, from ${endpoint}; verified`);
  });
}

function checkEndpoint(endpoint: string, known: readonly string[]): void {
  if (known.includes(endpoint)) return;
  throw usage(`the plan has no member at --endpoint ${endpoint}`, `endpoints of the plan: ${known.join(', ')}`);
}

/** Uses the field names of etcdutl. */
const statusJson = ({ hash, revision, keys, rows, size, version, hasDigest }: SnapshotStatus) => ({
  ...{ hash, revision, totalKey: keys, totalSize: size, version },
  ...{ revisions: rows, checksum: hasDigest ? 'verified' : 'missing' },
});

/** `quorate snapshot status` */
export async function snapshotStatus({ terminal, signal }: Context, { file, json }: Options): Promise<void> {
  const path = resolve(String(file));
  const progress = (done: number, whole: number): void =>
    terminal.progress(`checking ${inMegabytes(done)} of ${inMegabytes(whole)}`);
  const status = await statusOf(path, { signal, progress });
  if (json === true) terminal.json(statusJson(status));
  else for (const line of lines(status)) terminal.result(line);
}

function lines({ hash, revision, keys, rows, size, version, hasDigest }: SnapshotStatus): readonly string[] {
  return [
    `hash       ${hash.toString(16).padStart(8, '0')}`,
    `revision   ${revision}`,
    `keys       ${keys}, ${rows} rows in all buckets`,
    `size       ${inMegabytes(size)}`,
    `version    ${version === '' ? 'unknown, before etcd 3.6' : version}`,
    `checksum   ${hasDigest ? 'SHA-256 verified' : 'none, as in a db file from a data folder'}`,
  ];
}
