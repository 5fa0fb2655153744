// Checks the programs that connect to etcd: its gRPC proxy, the Kubernetes API server, and kubeadm.

import { isLoopback } from '../../plan/address.ts';
import { parseUrl } from '../../plan/flag-values.ts';
import { quoteValue } from '../../util/format.ts';
import { type DoctorFinding, doctorErrorFinding, doctorSkippedFinding } from '../finding.ts';
import { certificateFindings, type FileCheckOptions, readablePath, readCertificateIfPresent } from './named-files.ts';
import type { SourceFiles } from './sources/files.ts';
import type { ProcessLaunch } from './sources/launch.ts';

/** The value of `--name=VALUE` or `--name VALUE`. */
export function optionOf({ args }: ProcessLaunch, name: string): string | undefined {
  const at = args.findLastIndex((word) => word === `--${name}` || word.startsWith(`--${name}=`));
  return at < 0 ? undefined : args[at] === `--${name}` ? args[at + 1] : args[at]?.slice(`--${name}=`.length);
}

async function proxyFindings(launch: ProcessLaunch): Promise<DoctorFinding[]> {
  const path = optionOf(launch, 'cert');
  const address = optionOf(launch, 'listen-addr');
  const certificate = await readCertificateIfPresent(readablePath(path, launch));
  const { commonName = '' } = certificate ?? {};
  const isOpen =
    address !== undefined && !isLoopback(parseUrl('', address).host) && optionOf(launch, 'cert-file') === undefined;
  const named = `the certificate of etcd grpc-proxy, ${path}, has the common name ${quoteValue(commonName)}`;
  const check = certificate === undefined ? 'its certificates' : 'keys, chains and dates of its certificates';
  return [
    doctorSkippedFinding(launch.where, check, 'not checked for etcd grpc-proxy', 'quorate cert verify FOLDER'),
    ...(commonName === '' ? [] : [doctorErrorFinding('proxy-named', launch.where, named)]),
    ...(isOpen
      ? [doctorErrorFinding('without-tls', launch.where, `--listen-addr=${address} without --cert-file`)]
      : []),
  ];
}

async function apiServerFindings(
  launch: ProcessLaunch,
  files: SourceFiles,
  options: FileCheckOptions,
): Promise<DoctorFinding[]> {
  const [servers, certificate, key, ca] = ['servers', 'certfile', 'keyfile', 'cafile'].map((name) =>
    optionOf(launch, `etcd-${name}`),
  );
  const plain = (servers?.split(',') ?? [])
    .map((url) => parseUrl('etcd-servers', url))
    .find(({ scheme, host }) => scheme === 'http' && !isLoopback(host));
  const findings =
    plain === undefined ? [] : [doctorErrorFinding('without-tls', launch.where, `--etcd-servers=${plain.text}`)];
  if (certificate === undefined) return findings;
  return [
    ...findings,
    ...(await certificateFindings(
      { flag: 'etcd-certfile', caFlag: 'etcd-cafile', use: 'client', certificate, key, ca },
      launch,
      files,
      options,
    )),
  ];
}

export async function clientFindings(
  launch: ProcessLaunch,
  files: SourceFiles,
  options: FileCheckOptions,
): Promise<DoctorFinding[]> {
  if (launch.program === 'etcd grpc-proxy') return proxyFindings(launch);
  if (launch.program === 'kube-apiserver') return apiServerFindings(launch, files, options);
  if (launch.program === 'etcd gateway')
    return [doctorSkippedFinding(launch.where, 'its settings', 'not checked for etcd gateway')];
  const hasEtcdFlags =
    launch.program === 'kubeadm' && launch.args.some((word) => /^--etcd-(servers|cafile|certfile|keyfile)/.test(word));
  return hasEtcdFlags ? [doctorErrorFinding('flag-unknown', launch.where, 'kubeadm init --etcd-…')] : [];
}
