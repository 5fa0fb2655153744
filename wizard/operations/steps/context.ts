// What a command declares about itself, and what the steps around it pass to each other.

import type { Session } from '../../dir/session.ts';
import type { GuardOptions } from '../../members/runtime/runtime.ts';
import type { PoolOptions } from '../../members/runtime/ssh/ssh-pool.ts';
import type { Plan } from '../../plan/plan.ts';
import type { ExitCode } from '../../util/errors/errors.ts';

/** What a command does, as its entry in the catalogue declares. This selects its steps. A reading command has none. */
export interface Effects {
  /** It changes DIR, and so holds DIR's lock from reading the plan to writing the last file. */
  readonly changesDir?: boolean;
  /** It can change the cluster. As with `changesDir`, it refuses to run on an outdated copy of DIR. */
  readonly changesCluster?: boolean;
  /**
   * It only appends to the ledger of issued certificates, which needs no lock. That counts as a change to DIR only if
   * the plan has `admins`.
   */
  readonly changesLedger?: boolean;
  /**
   * How it uses the hosts. The default is like `check`, and also uploads changed certificates after the command. With
   * any other value, that is left to the command.
   */
  readonly hosts?: GuardOptions['hosts'];
  /**
   * It applies the edited plan, applies a part of it, or offers to apply it. Only such commands and urgent ones work in
   * a DIR that has no record of the applied plan.
   */
  readonly applies?: 'plan' | 'part' | 'if-confirmed';
  /** It ends access, saves a backup or repairs the cluster. The plan file can't stop it. */
  readonly isUrgent?: boolean;
  /** It may end access. On etcd, open connections are then closed with a restart. */
  readonly endsAccess?: boolean;
  /** It can't give anyone more access, and so also runs while no host can confirm that DIR is the newest copy. */
  readonly grantsNothing?: boolean;
  /** Its job is not done while a host lacks certificates, even if an earlier run has written them. */
  readonly needsUpload?: boolean;
  /** It decides itself whether a stopped member starts. */
  readonly controlsMembers?: boolean;
  /** It only stops processes, which has to work even with damaged state. */
  readonly onlyStops?: boolean;
  /** Its own result names the outdated installers. */
  readonly listsInstallers?: boolean;
  /** It does not sign in as root, or must not change any file, so root's expired kit is not renewed for it. */
  readonly skipsRootKit?: boolean;
}

/** One call of a command: its effects with the given options, and the options that the steps honour. */
export interface Call extends Effects {
  /** Other commands show it while they wait for the lock or the lease. */
  readonly name: string;
  readonly dryRun?: boolean | undefined;
  /** False if the members must not be restarted to close connections. */
  readonly restart?: boolean | undefined;
  readonly replaceCa?: boolean | undefined;
  /** Set if a command that already has the steps of a change runs a further one, and the two have one outcome. */
  readonly isPart?: boolean;
}

export const isChanging = ({ changesDir, changesCluster, changesLedger }: Effects): boolean =>
  Boolean(changesDir || changesCluster || changesLedger);

/** What the command line, the library or a running command gives the steps. */
export interface StepRequest {
  readonly session: Session;
  readonly call: Call;
  /** How SSH asks for passwords. By default it can't. A nested command uses the connections of the outer one. */
  readonly ssh?: PoolOptions;
  /** Whether DIR is known to be the newest copy, so that a nested command does not ask the hosts again. */
  readonly isChecked?: boolean | undefined;
  /** Gets the parts of the command's job that have not taken effect, if there are any. */
  readonly onStepsLeft?: (left: readonly string[]) => void;
}

export interface StepContext extends StepRequest {
  /** Whether the command changes the cluster, or something in DIR that other copies of it would lack. */
  readonly isGuarded: boolean;
  /** Whether it runs under DIR's lock. Without a plan there is nothing to lock, and the command reports that. */
  readonly isLocked: boolean;
  /** The plan whose hosts the command changes, once it is loaded. Undefined if it is missing or invalid. */
  readonly target?: Plan | undefined;
}

/** Runs the later steps, and then the command. */
export type Next = (context: StepContext) => Promise<ExitCode>;

/** Acts before `next`, after it, or both. An error of the command or of a later step comes out of `next`. */
export type Step = (context: StepContext, next: Next) => Promise<ExitCode>;

/** Makes a step that only acts before the command. */
export const before =
  (act: (context: StepContext) => Promise<unknown>): Step =>
  async (context, next) => {
    await act(context);
    return next(context);
  };
