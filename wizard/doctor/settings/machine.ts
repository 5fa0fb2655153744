// Checks that this machine has the binary and the addresses that an installed unit needs.

import { stat } from 'node:fs/promises';
import { createServer } from 'node:net';
import { quoteShellIfNeeded } from '#templates';
import { isIpAddress, isUnspecified } from '../../plan/address.ts';
import { type DoctorFinding, doctorErrorFinding, doctorSkippedFinding } from '../finding.ts';
import type { ConfiguredMember } from './member.ts';
import type { ProcessLaunch } from './sources/launch.ts';
import { allListenUrls } from './start.ts';

/** False for a path that the caller may not inspect. */
export const isMissing = (path: string): Promise<boolean> =>
  stat(path).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  );

async function binaryFindings({ binary, where }: ProcessLaunch): Promise<DoctorFinding[]> {
  if (binary === undefined) return [];
  if (await isMissing(binary))
    return [doctorErrorFinding('unit-refused', where, `${binary} does not exist`, 'install it, or correct ExecStart=')];
  const found = await stat(binary).catch(() => undefined);
  if (found === undefined || (found.mode & 0o111) !== 0) return [];
  const hint = `sudo chmod a+rx ${quoteShellIfNeeded(binary)}`;
  return [doctorErrorFinding('unit-refused', where, `${binary} is not executable`, hint)];
}

/** Asks the kernel, since `ip_nonlocal_bind` and local routes allow addresses that no interface has. */
const isForeignAddress = (host: string): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'EADDRNOTAVAIL'));
    server.listen({ host, port: 0 }, () => server.close(() => resolve(false)));
  });

async function addressFindings(member: ConfiguredMember): Promise<DoctorFinding[]> {
  const hint =
    'listen on an address of this machine (ip address lists them); if its address has changed, also update the advertised URLs, the certificates and the member list';
  const findings: DoctorFinding[] = [];
  for (const { flag, text, host } of allListenUrls(member)) {
    if (!isIpAddress(host) || isUnspecified(host) || !(await isForeignAddress(host))) continue;
    const what = `--${flag}=${text} is not an address of this machine`;
    findings.push(doctorErrorFinding('settings-refused', member.where, what, hint));
  }
  return findings;
}

export async function machineFindings(member: ConfiguredMember): Promise<DoctorFinding[]> {
  const { isInstalled, account, where } = member.launch;
  const skip = (why: string): DoctorFinding[] => [
    doctorSkippedFinding(where, "the host's binary, addresses and data folder", why),
  ];
  if (!isInstalled || account === undefined) return skip('no unit of this machine runs it directly');
  if (account.mayAlterMachine) return skip('the unit may change them when it starts');
  return [...(await binaryFindings(member.launch)), ...(await addressFindings(member))];
}
