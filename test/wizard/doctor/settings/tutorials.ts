// Sets up etcd as tutorials do, with one step changed, and compares doctor's findings with etcd and etcdctl.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { DoctorCode } from '../../../../wizard/doctor/finding.ts';
import { showsNoAccess } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePorts } from '../../../support/ports.ts';
import { runHere } from '../../../support/quorate.ts';
import { shell } from '../../../support/shell.ts';

const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
const cfsslRequest = (name: string): string => `echo '{"CN":"${name}","key":{"algo":"ecdsa","size":256}}'`;

const certificateSteps = {
  openssl: `
openssl req -x509 ${newKey} -keyout ca-key.pem -out ca.pem -days 365 -subj /CN=ca
openssl req -x509 ${newKey} -keyout other-key.pem -out other.pem -days 365 -subj /CN=other
echo subjectAltName=IP:127.0.0.1 >>server.ext
echo extendedKeyUsage=serverAuth,clientAuth >>server.ext
echo extendedKeyUsage=clientAuth >>client.ext
openssl req ${newKey} -keyout server-key.pem -out server.csr -subj /CN=server
openssl x509 -req -in server.csr -CA ca.pem -CAkey ca-key.pem -extfile server.ext -out server.pem -days 365
openssl req ${newKey} -keyout client-key.pem -out client.csr -subj /CN=client
openssl x509 -req -in client.csr -CA ca.pem -CAkey ca-key.pem -extfile client.ext -out client.pem -days 365`,
  cfssl: `
echo '{"signing":{"default":{"expiry":"8760h"},"profiles":{
  "server":{"expiry":"8760h","usages":["signing","server auth","client auth"]},
  "www":{"expiry":"8760h","usages":["signing","server auth"]},
  "client":{"expiry":"8760h","usages":["signing","client auth"]}}}}' >config.json
${cfsslRequest('ca')} | cfssl gencert -initca - | cfssljson -bare ca
sign='cfssl gencert -ca ca.pem -ca-key ca-key.pem -config config.json'
${cfsslRequest('server')} | $sign -profile server -hostname 127.0.0.1 - | cfssljson -bare server
${cfsslRequest('client')} | $sign -profile client - | cfssljson -bare client`,
} as const;

const member = `etcd --data-dir data --listen-peer-urls http://127.0.0.1:PEER --listen-client-urls https://0.0.0.0:PORT \
--advertise-client-urls https://127.0.0.1:PORT --cert-file server.pem --key-file server-key.pem --trusted-ca-file ca.pem \
--client-cert-auth`;
const client = 'etcdctl --endpoints https://127.0.0.1:PORT --cacert ca.pem --cert client.pem --key client-key.pem';

export interface Variation {
  readonly title: string;
  readonly tool?: keyof typeof certificateSteps;
  /** Replaces text in the steps, the unit or the client's command. */
  readonly change?: readonly [from: string | RegExp, to: string];
  /** A further step, after the certificates are created. */
  readonly step?: string;
  /** Undefined if the client can connect. */
  readonly cause?: DoctorCode;
}

/** Whether etcd serves, and accepts a write of the client. */
async function works(folder: string, etcd: string, etcdctl: string): Promise<boolean> {
  const child = spawn('sh', ['-c', `exec ${etcd}`], { cwd: folder, timeout: 120_000 });
  const exited = once(child, 'close').then(() => false);
  let log = '';
  const serving = new Promise<boolean>((resolve) =>
    child.stderr.on('data', (chunk) => {
      log += chunk;
      if (/ready to serve client requests/.test(log)) resolve(true);
    }),
  );
  try {
    if (!(await Promise.race([exited, serving]))) return false;
    const { failed, stderr } = await shell(`cd ${folder}; ${etcdctl} --debug`);
    const hasBadFiles = /^Error: (open |KeyFile |tls: )/m.test(stderr);
    if (failed && !hasBadFiles && !showsNoAccess(stderr))
      throw new Error(`the write is neither allowed nor refused: ${stderr}`);
    return !failed;
  } finally {
    child.kill('SIGKILL');
    await exited;
  }
}

export async function compareWithPrograms(t: ExecutionContext, variation: Variation): Promise<void> {
  const { tool = 'openssl', change: [from, to] = ['', ''], step = '', cause } = variation;
  const folder = temporaryFolder(t);
  const [port, peerPort] = await freePorts(2);
  const vary = (text: string): string =>
    text.replace(from, to).replaceAll('PORT', String(port)).replaceAll('PEER', String(peerPort));
  const prepared = await shell(`set -e; umask 077; cd ${folder}; ${vary(certificateSteps[tool])}\n${step}`);
  t.false(prepared.failed, prepared.stderr);
  const etcdctl = `${vary(client)} --command-timeout ${cause === undefined ? 60 : 3}s put a b`;
  const [unit, script] = [join(folder, 'etcd.service'), join(folder, 'client.sh')];
  await writeFile(unit, `[Service]\nWorkingDirectory=${folder}\nExecStart=/usr/bin/${vary(member)}\n`);
  await writeFile(script, `#!/bin/sh\n${etcdctl}\n`);

  const { stdout } = await runHere(['doctor', '--json', unit, script]);
  const found: readonly { code: DoctorCode; severity: string }[] = JSON.parse(stdout).found;
  const problems = found.filter(({ severity }) => severity !== 'info').map(({ code }) => code);
  t.is(await works(folder, vary(member), etcdctl), cause === undefined, 'whether the real programs work');
  t.true(cause === undefined ? problems.length === 0 : problems.includes(cause), stdout);
}
