import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { findInPath } from '../../find-in-path.js';
import type { PortProbe } from '../../runtime/local/ports.js';

/** What the defaults depend on. */
export interface MachineFacts {
  /** This machine's externally reachable address, preferably IPv4; undefined if it has none. */
  readonly address: string | undefined;
  readonly hasSystemd: boolean;
  readonly hasKubelet: boolean;
  readonly hasEtcd: boolean;
}

/** The inputs of the questions besides the answers. */
export interface InterviewEnvironment {
  readonly probe: PortProbe;
  readonly observed: MachineFacts;
}

export function detectHostAddress(): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const others = all.filter(({ internal, address }) => !internal && !address.toLowerCase().startsWith('fe80:'));
  return (others.find(({ family }) => family === 'IPv4') ?? others[0])?.address;
}

/** Inspects this machine without changing anything. */
export const gatherMachineFacts = async (): Promise<MachineFacts> => ({
  address: detectHostAddress(),
  hasSystemd: existsSync('/run/systemd/system'),
  hasKubelet: (await findInPath('kubelet')) !== undefined || existsSync('/var/lib/kubelet/config.yaml'),
  hasEtcd: (await findInPath('etcd')) !== undefined,
});
