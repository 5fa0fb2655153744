// The public types of `openCluster`. Their declarations ship with the package, so they refer to no internal type.

import type { AccessDifference } from '../access/access-difference.ts';
import type { Change } from '../operations/edits/change.ts';

export interface OperationOptions {
  /** Aborts the operation with the code `cancelled`. Calling it again continues. */
  readonly signal?: AbortSignal;
}

export interface OpenClusterOptions extends OperationOptions {
  /** The cluster's folder. */
  readonly dir: string;
  /** Replaces `quorate.yaml` in that folder: YAML text, or the same as an object. Optional if the file exists. */
  readonly plan?: string | object;
  /** Encrypts a new CA key, and opens an existing one. */
  readonly caPassphrase?: string;
  /** Receives the warnings that a command would print. */
  readonly onWarning?: (text: string) => void;
}

export interface RevokeOptions extends OperationOptions {
  /** On etcd, a call that ends access restarts the members to close open connections. False leaves those open. */
  readonly restart?: boolean;
}

/** Key prefixes, by the access to them. */
export interface PrefixOptions extends OperationOptions {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
  readonly readwrite?: readonly string[];
}

export interface GrantOptions extends PrefixOptions {
  /** When the access ends, as for `user add --until`: a date, a time with its zone, or a duration such as `30d`. */
  readonly until?: string;
}

/** It needs roles, prefixes or an application. */
export interface AddUserOptions extends GrantOptions {
  readonly roles?: readonly string[];
  /** As for `user add --for`. */
  readonly application?: 'kubernetes' | 'patroni' | 'coredns' | 'traefik' | 'http';
  /** Writes the kit although auth is not enabled yet. It has all permissions until then. */
  readonly beforeAuth?: boolean;
}

/** What any etcd client needs to connect as a user. It can be passed to `connect`. */
export interface ClientKit {
  readonly endpoints: readonly string[];
  /** Absolute paths. */
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
  /** The contents of those files, in PEM. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
}

export interface AccessReport {
  /** What users have gained and lost, read from the store. Empty if no access has changed. */
  readonly difference: readonly AccessDifference[];
}

/** A part of what `quorate status --json` prints. */
export interface ClusterStatus {
  readonly healthy: boolean;
  readonly members: readonly {
    readonly name: string;
    readonly endpoint: string;
    /** `error` means that the member has responded, but not with its status, as after a failed TLS handshake. */
    readonly state: 'leader' | 'follower' | 'learner' | 'no leader' | 'error' | 'unreachable';
  }[];
  readonly findings: readonly {
    readonly code: string;
    readonly severity: string;
    readonly where: string;
    readonly what: string;
    readonly hint?: string | undefined;
  }[];
}

/** Each method reads the plan again. They throw `WizardError`, `PkiError` or `ClusterError`. */
export interface Cluster {
  /** Like `quorate plan --live`: empty if the running cluster matches the plan. */
  changes(options?: OperationOptions): Promise<readonly Change[]>;
  /** Like `quorate apply --live --yes`. `left` has the changes that Quorate can't make. */
  apply(
    options?: RevokeOptions,
  ): Promise<AccessReport & { readonly applied: readonly Change[]; readonly left: readonly Change[] }>;
  /** Adds the user to the plan and the store. For a user who has these roles already, it returns the existing kit. */
  addUser(name: string, options: AddUserOptions): Promise<ClientKit & AccessReport>;
  /** Like `quorate user grant` with prefixes. No other user's access changes. */
  grant(name: string, options: GrantOptions): Promise<AccessReport>;
  /** Like `quorate user revoke` with prefixes. */
  revoke(name: string, options: PrefixOptions & RevokeOptions): Promise<AccessReport>;
  /** Revokes the user's certificates, and deletes the user from the store and the plan. */
  removeUser(name: string, options?: RevokeOptions): Promise<AccessReport>;
  status(options?: OperationOptions): Promise<ClusterStatus>;
  /** Stops the members on this machine, even after an abort. Their data is kept. */
  stop(): Promise<void>;
}
