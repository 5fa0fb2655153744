import { readFileSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { canWrite, copyKit, exits } from '../../support/kit-copies.ts';
import { type ClusterOptions, plannedCluster } from '../../support/local-cluster.ts';
import { verifyServedChains } from './company-guide.ts';

/**
 * Creates the company's part of a hierarchy, and writes it to chain.crt.
 * @returns the name of its lowest CA
 */
function createChain(pki: CompanyPki, levels: number): string {
  let issuer = 'root';
  let chain = readFileSync(pki.path('root.crt'), 'utf8');
  for (let level = 2; level < levels; level++) {
    const name = `level-${level}-of-${levels}`;
    pki.issue(name, { issuer, commonName: name, pathLength: levels - level + 1 });
    chain = readFileSync(pki.path(`${name}.crt`), 'utf8') + chain;
    issuer = name;
  }
  writeFileSync(pki.path('chain.crt'), chain);
  return issuer;
}

interface ChainOptions extends Pick<ClusterOptions, 'engine'> {
  readonly count: number;
  /** The number of CAs, including the root and Quorate's, before and after the rotation. */
  readonly levels: number;
  readonly nextLevels: number;
}

/** Starts members with a requested CA, rotates to an imported one, and restarts them. */
export async function rotateBetweenChains(t: ExecutionContext, options: ChainOptions): Promise<void> {
  const cluster = await plannedCluster(t, options);
  const pki = new CompanyPki(cluster.at('..'));
  const run = (...words: string[]) => exits(t, cluster, 0, ...words);
  const root = ['--root', pki.path('chain.crt')];

  await run('cert', 'ca-request');
  const signed = pki.sign(cluster.at('pki/ca.csr'), 'signed', { issuer: createChain(pki, options.levels) });
  await run('cert', 'ca-install', signed, ...root);
  await run('apply');
  await run('up', '-d');
  const oldKit = copyKit(cluster, 'app');
  t.true(await canWrite(cluster, oldKit));

  pki.issue('next', { issuer: createChain(pki, options.nextLevels) });
  const next = ['--cert', pki.path('next.crt'), '--key', pki.path('next.key')];
  await exits(t, cluster, 0, 'cert', 'rotate-ca', ...next, ...root);
  t.true(await canWrite(cluster, oldKit));
  await run('cert', 'rotate-ca', '--finish');
  await run('down');
  await run('up', '-d');
  await verifyServedChains(t, cluster, pki);
  t.true(await canWrite(cluster, copyKit(cluster, 'app')));
  t.false(await canWrite(cluster, oldKit), 'the revocation list is in effect');
}
