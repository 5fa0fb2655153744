// AVA loads this into every test process.

import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import test, { registerCompletionHandler } from 'ava';
import { guardNetwork } from './network-guard.ts';

/** How long the sockets and child processes of a test file may stay open after its last test. */
const graceMs = 20_000;

/** A worker exits once nothing is open, so a forgotten socket would keep the suite waiting. */
function failOnLeftovers(): void {
  registerCompletionHandler(() => {
    setTimeout(() => {
      process.stderr.write(`still open after the last test: ${process.getActiveResourcesInfo().join(', ')}\n`);
      process.exit(1);
    }, graceMs).unref();
  });
}

/** Makes the commands, members and portals that this file starts run on another Node.js. */
function startProgramsWith(node: string): void {
  process.execPath = node;
  const folders = (process.env.PATH ?? '').split(delimiter);
  // That Node.js may be in /usr/bin, whose etcd must not hide the one that PATH selects.
  const ofEtcd = folders.find((folder) => existsSync(join(folder, 'etcd')));
  const first = ofEtcd === undefined || existsSync(join(ofEtcd, 'node')) ? [] : [ofEtcd];
  process.env.PATH = [...first, dirname(node), ...folders].join(delimiter);
}

/**
 * Gives this process, with everything that it starts, the same share of the CPU as the other tests. Otherwise a test
 * that starts twenty processes at once makes the requests of its neighbours time out.
 */
function takeEqualCpuShare(parent: string): void {
  const group = mkdtempSync(join(parent, 'file-'));
  writeFileSync(join(group, 'cgroup.procs'), String(process.pid));
}

/** These tests copy Node.js to servers and into packages, or share fixtures with tests that do. */
const copiesNode =
  /\/test\/(interop|differential|servers|package|wizard\/(portal|members\/packaging))\/|\/test\/(wizard\/ui\/interview\/last-screens|edits\/local|transcripts\/transcripts|lifecycle\/(by-hand|regressions|search|written))/;

// biome-ignore lint/style/noDefaultExport: AVA calls it
export default async function setUpWorker(): Promise<void> {
  // The arguments are the files of a batch.
  const files = [test.meta.file, ...process.argv.slice(2)];
  const node = process.env.QUORATE_INTEROP_NODE;
  if (node && files.some((file) => copiesNode.test(`/${file}`))) startProgramsWith(node);
  // Commands download Node.js and etcd for hosts. This URL opens no connection.
  process.env.NODEJS_ORG_MIRROR = 'offline:';
  process.env.QUORATE_ETCD_MIRROR = 'offline:';
  const group = process.env.QUORATE_TEST_CGROUP;
  if (group) takeEqualCpuShare(group);
  failOnLeftovers();
  // Under .ci/isolated no program has a route to other machines, so they run unmodified.
  if (process.env.QUORATE_REGISTRY_NETWORK === undefined) await guardNetwork();
}
