import { existsSync } from 'node:fs';
import type { SuppliedCa } from '../../../certificates/ca.ts';
import type { InstallerRelease, ReleaseOptions } from '../../../members/packaging/release.ts';
import type { PortProbe } from '../../../members/runtime/ports.ts';
import type { ServerFacts } from '../../../members/runtime/ssh/survey.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { WizardError } from '../../../util/errors/errors.ts';

/** The facts about this machine that the wizard's questions and defaults depend on. */
export interface MachineFacts {
  readonly hasSystemd: boolean;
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

/**
 * The checks of servers and downloads that questions depend on. Each caches its results, because the list of questions
 * is recomputed after every answer.
 */
export interface SetupChecks {
  /**
   * Logs in to the servers over SSH, and collects their facts.
   * @param servers - The list of servers as the user typed it.
   */
  survey(servers: string): Promise<readonly ServerFacts[] | WizardError>;
  /** Fetches the release, and runs the preflight checks on the hosts. Returns the error if that fails. */
  preflight(plan: Plan, release: ReleaseOptions): Promise<WizardError | undefined>;
  ownCa(files: CaFiles, plan: Plan): Promise<CheckedCa | WizardError>;
  /** Reads or downloads what the installers will contain. Returns the error if that fails. */
  installerRelease(plan: Plan, release: InstallerRelease): Promise<WizardError | undefined>;
  /** Returns the processor of the programs that `installerRelease` has fetched, if any. */
  architectureOf(release: InstallerRelease): string | undefined;
  /**
   * Returns why this machine's Node.js does not run on servers or in an image. Undefined if it does.
   * @param architecture - By default this machine's.
   */
  findNodeObstacle(architecture?: string): Promise<string | undefined>;
  forgetFailures(): void;
}

/** The inputs of the questions besides the answers. */
export interface InterviewEnvironment {
  readonly probe: PortProbe;
  readonly observed: MachineFacts;
  readonly checks: SetupChecks;
  /** Whether the command line has decided the cluster's name. */
  readonly knowsName?: boolean;
  /**
   * Whether the defaults are accepted without prompting. The default engine then does not depend on this machine, so
   * that a script gets the same one everywhere.
   */
  readonly isUnattended?: boolean;
}

/** Inspects this machine without changing anything. */
export const gatherMachineFacts = async (): Promise<MachineFacts> => ({
  hasSystemd: existsSync('/run/systemd/system'),
});
