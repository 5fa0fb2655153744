import type { PlanFinding } from './finding.ts';
import { type Hint, type NextStep, renderHint } from './hints.ts';

/** Every error code of the wizard. */
type WizardErrorCode =
  | 'usage'
  /** `apply` has listed its changes, and has neither `--yes` nor a terminal. */
  | 'unconfirmed'
  | 'plan-refused'
  | 'plan-missing'
  | 'plan-differs'
  | 'answer-refused'
  | 'port-in-use'
  | 'busy'
  | 'engine-missing'
  | 'not-local'
  | 'not-running'
  /** Users and roles were applied, but are not enforced. */
  | 'unverified'
  /** Access has ended, but etcd may still serve connections from before. */
  | 'connections-open'
  /** A part of the job has not taken effect, and needs a step that the message names. */
  | 'steps-remain'
  /** Certificates or revocations have reached some hosts, and the others did not respond. */
  | 'upload-pending'
  | 'member-failed'
  | 'unhealthy'
  /** A host can't be reached, or a command failed there. */
  | 'host-failed'
  /** A host failed the preflight checks. */
  | 'host-unfit'
  /** The cluster is managed from a newer copy of DIR, or from another one. */
  | 'stale-dir'
  | 'files-refused'
  | 'key-elsewhere'
  | 'not-issued'
  | 'authority-incomplete'
  | 'no-such-certificate'
  | 'no-such-user'
  | 'authority-differs'
  | 'locked-out'
  | 'rotation'
  | 'not-revocable'
  | 'key-compromised'
  /** An invitation or its code is invalid. */
  | 'not-invited'
  /** The user has to sign in again with SSO. */
  | 'signed-out'
  | 'cancelled';

type Details = {
  readonly [detail: string]: unknown;
  readonly cause?: unknown;
  readonly hint?: Hint | undefined;
  /** The errors in a plan, each with its line. */
  readonly findings?: readonly PlanFinding[];
};

/** The only error class of the wizard. */
export class WizardError extends Error {
  override readonly name = 'WizardError';
  readonly code: WizardErrorCode;
  readonly details: Readonly<Record<string, unknown>>;
  readonly hint: string | undefined;
  /** The hint as data, if it has steps. */
  readonly nextSteps: readonly NextStep[];
  readonly findings: readonly PlanFinding[];

  constructor(code: WizardErrorCode, message: string, { hint, cause, findings = [], ...details }: Details = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = details;
    this.hint = hint === undefined ? undefined : renderHint(hint);
    this.nextSteps = typeof hint === 'object' ? hint : [];
    this.findings = findings;
  }
}

/** Whether edits of the plan were refused before anything was changed. */
export const isRefusedEdit = (error: unknown): boolean =>
  error instanceof WizardError && error.code === 'plan-refused' && error.details.fields !== undefined;

/** The hint after an interruption: every command that changes something can be repeated. */
export const resumeHint = 'run the same command again to continue';

/** Turns an abort by the user, wherever it was noticed, into the error `cancelled`. */
export function asCancelled(error: unknown): unknown {
  if (error instanceof WizardError && error.code === 'cancelled') return error;
  const isEnd =
    error instanceof Error && (error.name === 'AbortError' || ('code' in error && error.code === 'cancelled'));
  if (!isEnd) return error;
  return new WizardError('cancelled', 'cancelled; no file is left half-written', { hint: resumeHint, cause: error });
}

/**
 * `pending` means that the command ran, and that steps or differences remain. `usage` is `EX_USAGE` of sysexits.h.
 * `serve` has etcd's code for an invalid flag instead.
 */
export const exitCodes = {
  done: 0,
  failed: 1,
  pending: 2,
  invalidFlag: 2,
  removed: 3,
  usage: 64,
  cancelled: 130,
} as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];
