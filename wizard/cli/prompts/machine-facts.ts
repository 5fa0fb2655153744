import { existsSync } from 'node:fs';
import type { SuppliedCa } from '../../certificates/ca.js';
import { findEtcdTool } from '../../engine/etcd-tools.js';
import type { WizardError } from '../../errors/errors.js';
import type { ReleaseOptions } from '../../packaging/release.js';
import type { Plan } from '../../plan/plan.js';
import type { PortProbe } from '../../runtime/ports.js';
import type { ServerFacts } from '../../runtime/ssh/survey.js';

/** What the defaults depend on. */
export interface MachineFacts {
  readonly hasSystemd: boolean;
  readonly hasEtcd: boolean;
}

export interface CaFiles {
  readonly certificate: string;
  readonly key?: string;
  readonly root?: string;
}

export interface CheckedCa extends SuppliedCa {
  /** Whether its key file has a passphrase. */
  readonly isEncrypted: boolean;
}

/** Checks of servers and downloads. Each remembers its results, because the questions are worked out again after each answer. */
export interface SetupChecks {
  /** Logs in. @param servers as they were typed */
  survey(servers: string): Promise<readonly ServerFacts[] | WizardError>;
  /** Gets the release, and checks the hosts. */
  preflight(plan: Plan, release: ReleaseOptions): Promise<WizardError | undefined>;
  ownCa(files: CaFiles, plan: Plan): Promise<CheckedCa | WizardError>;
  canBuildImage(): Promise<boolean>;
  forgetFailures(): void;
}

/** The inputs of the questions besides the answers. */
export interface InterviewEnvironment {
  readonly probe: PortProbe;
  readonly observed: MachineFacts;
  readonly checks: SetupChecks;
  /** Whether the command line has decided the cluster's name. */
  readonly knowsName?: boolean;
  /** Whether the defaults are accepted unasked. A script gets the same engine on every machine. */
  readonly isUnattended?: boolean;
}

/** Inspects this machine without changing anything. */
export const gatherMachineFacts = async (): Promise<MachineFacts> => ({
  hasSystemd: existsSync('/run/systemd/system'),
  hasEtcd: (await findEtcdTool('etcd')) !== undefined,
});
