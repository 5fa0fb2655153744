import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { Alarms } from '../../../cluster/alarms/alarms.ts';
import { Applier, type ApplyResult } from '../../../cluster/apply/applier.ts';
import { encodeCommand } from '../../../cluster/apply/command.ts';
import { Auth } from '../../../cluster/auth/auth.ts';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { LeaseDeadlines, Leases } from '../../../cluster/lease/index.ts';
import { DowngradeState } from '../../../cluster/members/downgrade.ts';
import { initialMembers, Members } from '../../../cluster/members/members.ts';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import type { Action, Caller } from '../../../cluster/operations/action.ts';
import { entryKindOf } from '../../../cluster/operations/action.ts';
import type { Entry, EntryKind } from '../../../cluster/raft/types.ts';
import { Kv, type KvOptions } from '../../../cluster/store/keys/kv.ts';
import { Backend } from '../../../cluster/store/tables/backend.ts';
import { temporaryFolder } from '../../support/folders.ts';

const self = memberId(7n);
export const initial = initialMembers([{ name: 'm1', peerUrls: ['http://127.0.0.1:2380'] }], 'test');

/** The state of one member on a real store, fed with entries as a log would. */
export interface Replica {
  readonly backend: Backend;
  readonly kv: Kv;
  readonly leases: Leases;
  readonly auth: Auth;
  readonly tokens: SimpleTokenStore;
  readonly members: Members;
  readonly alarms: Alarms;
  readonly downgrade: DowngradeState;
  apply(entry: Entry): ApplyResult | undefined;
  /** Applies the action as the next entry; its outcome is the result's kind, or the error's code. */
  run(action: Action, caller?: Caller): string;
  /** As the user, identified now. */
  as(user: string): Caller;
  restart(): Promise<Replica>;
}

export async function openReplica(t: ExecutionContext, options: KvOptions = {}, folder?: string): Promise<Replica> {
  const place = folder ?? join(temporaryFolder(t), 'member');
  await mkdir(place, { recursive: true });
  const backend = await Backend.open({ path: join(place, 'data') });
  t.teardown(() => backend.close());
  const tokens = new SimpleTokenStore({ now: () => 0 });
  const leases = new Leases(backend.table, new LeaseDeadlines(() => 0));
  const kv = new Kv(backend.table, { leaseExists: (id) => leases.has(id), ...options });
  const auth = new Auth(backend.table, tokens);
  const members = new Members(backend.table);
  backend.transact(backend.appliedIndex, () => members.initialise(initial));
  const alarms = new Alarms(backend.table);
  const downgrade = new DowngradeState(backend.table);
  const applier = new Applier({ memberId: self, backend, kv, auth, leases, members, alarms, downgrade });
  const apply = (entry: Entry) => applier.apply(entry);
  return {
    backend,
    kv,
    leases,
    auth,
    tokens,
    members,
    alarms,
    downgrade,
    apply,
    run: (action, caller) => outcomeText(apply(commandEntry(backend.appliedIndex + 1, action, caller))),
    as: (user) => ({ user, authRevision: auth.revision }),
    restart: async () => {
      await backend.commit();
      await backend.close();
      return openReplica(t, options, place);
    },
  };
}

export const entry = (at: number, kind: EntryKind, data: Uint8Array = new Uint8Array()): Entry => ({
  index: index(at),
  term: term(1),
  kind,
  data,
});

export function commandEntry(at: number, action: Action, caller?: Caller, proposer = self): Entry {
  const proposal = { proposer, sequence: 1000 + at };
  return entry(at, entryKindOf(action), encodeCommand({ proposal, caller, action }));
}

export function outcomeText(applied: ApplyResult | undefined): string {
  if (applied === undefined) return 'nothing';
  const { outcome } = applied;
  return outcome instanceof ClusterError ? outcome.code : outcome.result.kind;
}
