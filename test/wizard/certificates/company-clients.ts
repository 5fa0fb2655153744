// Certificates that a company's other CAs issue, and whether members accept them.

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import type { CompanyPki } from '../../support/company-pki.ts';
import { atPort, runEtcdctl } from '../../support/etcdctl.ts';
import type { KitCopy } from '../../support/kit-copies.ts';
import type { TestCluster } from '../../support/local-cluster.ts';
import { shell } from '../../support/shell.ts';

/** Issues a certificate with its chain that suits every port, including etcd's peer port. */
export function issueLeaf(pki: CompanyPki, issuer: string, commonName: string): KitCopy {
  const name = `${commonName}-of-${issuer}`;
  const extensions = 'subjectAltName=IP:127.0.0.1,DNS:peer.quorate.internal\nextendedKeyUsage=serverAuth,clientAuth';
  writeFileSync(pki.path('leaf.ext'), extensions);
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
  pki.openssl(`req -new ${key} -out leaf.csr -subj /CN=${commonName}`);
  pki.openssl(`x509 -req -in leaf.csr -CA ${issuer}.crt -CAkey ${issuer}.key -extfile leaf.ext -out ${name}.crt`);
  if (issuer !== 'root') appendFileSync(pki.path(`${name}.crt`), readFileSync(pki.path(`${issuer}.crt`)));
  return { ca: pki.path('root.crt'), cert: pki.path(`${name}.crt`), key: pki.path(`${name}.key`) };
}

async function peerPortOutcome(port: number, { cert, key }: KitCopy): Promise<string> {
  const client = `openssl s_client -quiet -connect 127.0.0.1:${port} -cert ${cert} -cert_chain ${cert} -key ${key}`;
  const { stdout } = await shell(`printf 'GET /version HTTP/1.0\\r\\nHost: a\\r\\n\\r\\n' | timeout 30 ${client}`);
  return stdout.startsWith('HTTP/1') ? 'allowed' : 'rejected';
}

/** Creates a second CA below the root, and the certificates with which its owner could take over a cluster. */
export function createOutsiders(pki: CompanyPki) {
  pki.issue('wifi', { commonName: 'Corp-WiFi', constraints: '' });
  const [sibling, direct] = [issueLeaf(pki, 'wifi', 'root'), issueLeaf(pki, 'root', 'root')];
  const peer = issueLeaf(pki, 'wifi', 'm9');
  const listUsers = async (port: number, kit: KitCopy) => (await runEtcdctl(atPort(port, kit), 'user', 'list')).outcome;
  return {
    sibling,
    /** The distinct outcomes at all members: of the sibling's root, the root CA's root, and the sibling's peer. */
    async outcomes({ members }: Pick<TestCluster, 'members'>): Promise<readonly string[]> {
      const ofMembers = members.map(async ({ clientPort, peerPort }) => {
        const all = [listUsers(clientPort, sibling), listUsers(clientPort, direct), peerPortOutcome(peerPort, peer)];
        return (await Promise.all(all)).join(' ');
      });
      return [...new Set(await Promise.all(ofMembers))];
    },
  };
}
